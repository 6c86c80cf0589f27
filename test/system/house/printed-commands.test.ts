import { expect, test } from 'vitest'
import { factsOf, readSources, type SourceFile } from './source.ts'

const PROGRAM =
  /(?<![\w./-])(aether|‹aether›|‹ownCommand›|aws|cd|chmod|chown|curl|docker|kill|kubectl|mkdir|mv|mvn|npm|openssl|redis-cli|rm|sh|export(?= [A-Z‹]))/
/** Flags are added to a command from a text of their own, or advised without their command. */
const FLAG = /(^ |: |\b([Aa]dd|[Uu]se|as|with) )--[a-z-]+/
/** Punctuation and these words end a command inside a sentence. */
const ARGUMENT =
  / (?!(and|has|in|is|on|or|takes|then|to|with) )(<[^<>]+>|[^\s`(<]*[^\s`.,;:)>]|[<>])/
const INSIDE_COMMAND = new RegExp(
  `(${PROGRAM.source}|${FLAG.source})(${ARGUMENT.source})* [^\\s\`(<]*$`,
)

/** A call of `shellWord`, a constant, or words that were quoted before and say so in their name. */
const QUOTED = /^(shellWord\(|[A-Z_]+$|quoted[A-Z])/

/** Every value in `files` that becomes part of a command without being quoted. */
function unquotedValues(files: readonly SourceFile[]): string[] {
  const found = files.flatMap((file) =>
    factsOf(file)
      .insertions.filter(({ before }) => INSIDE_COMMAND.test(before))
      .flatMap(({ values, line }) =>
        values
          .filter((value) => !QUOTED.test(value))
          .map((value) => `${file.path}:${line} needs shellWord(${value})`),
      ),
  )
  return [...new Set(found)]
}

/** The function itself, and the line `aether 1.0.0`, which only looks like a command. */
const EXEMPT = new Set(['src/base/shell-word.ts', 'src/cli/version.ts'])

const sources = readSources('src').filter(({ path }) => !EXEMPT.has(path))

test('every value in a printed command goes through shellWord', () => {
  expect(unquotedValues(sources)).toEqual([])
})

test('no quoted value stands in quotes, which would undo its own', () => {
  const twice = sources.filter(({ text }) => /[ =]['"]\$\{shellWord/.test(text))
  expect(twice.map(({ path }) => path)).toEqual([])
})

test('no other function quotes for a shell', () => {
  const copies = sources.filter(({ text }) => text.includes(String.raw`'\\''`))
  expect(copies.map(({ path }) => path)).toEqual([])
})

/** `#{` stands for the start of an insertion, which the linter forbids in a plain string. */
const check = (code: string) =>
  unquotedValues([{ path: 'src/a.tsx', text: code.replaceAll('#{', '${') }])

test.each([
  '`Remove it: aether delete #{path}`',
  "`aether delete '#{path}'`",
  '`aether backup restore <new directory> #{shellWord(id)} --key=#{path}`',
  "`aether start --json#{path ? ` -d #{path}` : ''}`",
  "'aether delete ' + path",
  '`#{ownCommand()} start --config #{path}`',
  '`Add --pom #{path}`',
  '`export AETHER_DATA=#{path}`',
  '<code>aether delete {path}</code>',
])('the value in %s is found', (code) => {
  expect(check(code)).toEqual(['src/a.tsx:1 needs shellWord(path)'])
})

test.each([
  '`aether delete #{shellWord(path)}`',
  '`See aether cluster status. #{reason}`',
  '`Run aether stop on #{node}`',
  '`aether blueprint apply <file of #{name}>`',
])('%s passes', (code) => {
  expect(check(code)).toEqual([])
})
