import * as fc from 'fast-check'
import { pack } from 'msgpackr'
import { expect, test } from 'vitest'
import { bytesOfText, textOfBytes } from '../../../src/cache/byte-text.ts'
import {
  compileScript,
  newRun,
  runScript,
  ScriptFault,
  Table,
  type Value,
} from '../../../src/cache/lua/index.ts'

/** A failure shows the seed that repeats it. */
const RUNS = { numRuns: 300 }

/** What a script returns that finds these texts in `ARGV`. */
function resultOf(source: string, ...args: readonly string[]): Value {
  const globals = Table.of({ ARGV: new Table([...args]) })
  return runScript(compileScript(source), newRun(globals))
}

const WORDS = [
  ...['local', 'function', 'end', 'if', 'then', 'else', 'elseif', 'while', 'do', 'for', 'in'],
  ...['repeat', 'until', 'return', 'break', 'not', 'and', 'or', 'nil', 'true', 'a', 'b', 'ARGV'],
  ...['=', '==', '~=', '<', '..', '...', '+', '-', '*', '^', '#', ',', ';', '(', ')', '{', '}'],
  ...['[', ']', '.', ':', '1', '0x', '1e5', '"a"', "'", '[[', ']]', '--', '--[[', '\n', '\\', '@'],
]

test('whatever is written, it runs or is refused', async () => {
  const source = fc.array(fc.constantFrom(...WORDS), { maxLength: 30 })
  const whole = fc.constantFrom('a = function() ? end', 'return ?', 'for a = 1, 2 do ? end', '?')
  const property = fc.property(source, whole, (words, frame) => {
    try {
      resultOf(frame.replace('?', () => words.join(' ')))
    } catch (cause) {
      expect(cause).toBeInstanceOf(ScriptFault)
    }
  })
  await fc.assert(property, { numRuns: 2_000 })
})

/** Parts of patterns, and the same as regular expressions. */
const LETTERS = [
  ...['a', 'b', '.', '[ab]', '[^a]', '[a-c]'].map((part) => [part, part] as const),
  ...[['%a', '[A-Za-z]'] as const, ['%d', '\\d'] as const, ['%W', '[^A-Za-z0-9]'] as const],
]
const REPEATS = [['', ''] as const, ['*', '*'] as const, ['+', '+'] as const]
const MORE_REPEATS = [['?', '?'] as const, ['-', '*?'] as const]

test('patterns find what regular expressions do', async () => {
  const part = fc.tuple(
    fc.constantFrom(...LETTERS),
    fc.constantFrom(...REPEATS, ...MORE_REPEATS),
    fc.boolean(),
  )
  const parts = fc.array(part, { minLength: 1, maxLength: 6 })
  const text = fc.string({ unit: fc.constantFrom('a', 'b', 'c', '1', ' ') })
  const property = fc.property(parts, fc.boolean(), fc.boolean(), text, (all, starts, ends, of) => {
    const written = (at: 0 | 1) => {
      const inner = all.map(([letters, repeat, isCaptured]) => {
        const item = `${letters[at]}${repeat[at]}`
        return isCaptured ? `(${item})` : item
      })
      return `${starts ? '^' : ''}${inner.join('')}${ends ? '$' : ''}`
    }
    const found = new RegExp(written(1), 's').exec(of)
    const expected = found === null ? 'none' : [found.index + 1, ...found.slice(1)].join('|')
    const source = `
      local found = { string.find(ARGV[1], ARGV[2]) }
      if not found[1] then return 'none' end
      table.remove(found, 2)
      return table.concat(found, '|')`
    expect(resultOf(source, of, written(0))).toBe(expected)
  })
  await fc.assert(property, RUNS)
})

/** What both formats and a script can keep: an empty list would come back as an object. */
const { value: json } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.string({ unit: 'binary' }),
    fc.integer(),
    fc.boolean(),
    fc.constant(1.5),
    fc.array(tie('value'), { minLength: 1, maxLength: 5 }),
    fc.dictionary(fc.string({ unit: 'grapheme' }), tie('value'), { maxKeys: 12 }),
  ),
}))

const decoder = new TextDecoder('utf-8')

test('JSON comes back as it was', async () => {
  const property = fc.property(json, fc.boolean(), (value, isEscaped) => {
    const written = JSON.stringify(value)
    const ascii = written.replace(/[^ -~]/g, (letter) => {
      return `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`
    })
    const text = textOfBytes(new TextEncoder().encode(isEscaped ? ascii : written))
    const back = resultOf('return cjson.encode(cjson.decode(ARGV[1]))', text)
    expect(JSON.parse(decoder.decode(bytesOfText(`${back}`)))).toEqual(value)
  })
  await fc.assert(property, RUNS)
})

test('a script reads the MessagePack of others, and its own', async () => {
  const source = 'return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cmsgpack.unpack(ARGV[1]))))'
  const property = fc.property(json, (value) => {
    const back = resultOf(source, textOfBytes(pack(value)))
    expect(JSON.parse(decoder.decode(bytesOfText(`${back}`)))).toEqual(value)
  })
  await fc.assert(property, RUNS)
})
