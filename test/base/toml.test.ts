import { expect, test } from 'vitest'
import { TomlFile } from '../../src/base/toml.ts'

const CLEAN = `# Größe
port = 8081
name = "it’s “so”"
paths = ['C:\\data', "b"]

[a.b]
isOpen = true
`
const TABLE = {
  port: 8081,
  name: 'it’s “so”',
  paths: ['C:\\data', 'b'],
  a: { b: { isOpen: true } },
}

function read(content: string | Uint8Array): TomlFile {
  const file = TomlFile.read(typeof content === 'string' ? Buffer.from(content) : content)
  if (!file.ok) throw new Error(`${file.error.line}: ${file.error.detail}`)
  return file.value
}

const bigEndian = (text: string) => Buffer.from(text, 'utf16le').swap16()

test.each<[string, string | Uint8Array]>([
  ['as it should be', CLEAN],
  ['with a byte-order mark', `\ufeff${CLEAN}`],
  ['in UTF-16', Buffer.from(`\ufeff${CLEAN}`, 'utf16le')],
  ['in UTF-16 with the high byte first', bigEndian(`\ufeff${CLEAN}`)],
  ['with the line ends of Windows', CLEAN.replaceAll('\n', '\r\n')],
  ['with the line ends of an old Mac', CLEAN.replaceAll('\n', '\r')],
  [
    'with a comment in another code page',
    Buffer.concat([Buffer.from('# Gr\xf6\xdfe\n', 'latin1'), Buffer.from(CLEAN)]),
  ],
])('reads a file %s', (_, content) => {
  expect(read(content).table).toEqual(TABLE)
})

test.each<[string, string | Uint8Array, RegExp]>([
  ['text without quotes', 'a = 1\nhost = localhost', /^2: .*invalid value: put text in quotes/],
  ['a path of Windows', 'data = "C:\\data"', /^1: .*escape sequence.*single quotes/],
  ['a value in a code page', Buffer.from('a = 1\nb = "\xf6"', 'latin1'), /^2: .*save .* as UTF-8/],
  ['UTF-16 without a mark', Buffer.from('a = 1', 'utf16le'), /^1: .*save .* as UTF-8/],
  ['a non-breaking space', 'a = 1\nb\u00a0= 2', /^2: .*replace the non-breaking/],
  ['typographic quotes', 'a = 1\nb = “x”', /^2: .*replace the typographic quotes/],
  ['one quote of each kind', 'a = "x”\nb = 1', /^1: .*replace the typographic quotes/],
  ['a capitalized boolean', 'a = True', /^1: .*true and false in lowercase/],
  ['another error beside valid quotes', 'a = ["“x”", y] # it’s', /^1: .*put text in quotes/],
])('refuses %s with its line and the remedy', (_, content, message) => {
  expect(() => read(content)).toThrow(message)
})

test('knows on which line the value of a path begins', () => {
  const file = read(`# A comment
port = 1
list = [
  "[x]", # not a header
  "b",
]
text = """
[y]
port = 2"""
a.b = 3

[repositories.x]
type = "hosted"
inner = { deep = 1 }
[[step]]
name = "first"
[[step]]
name = "second"
[step.with]
z = 1
[last]
`)
  const lines: [(string | number)[], number][] = [
    [['port'], 2],
    [['list', 1], 3],
    [['text'], 7],
    [['a', 'b'], 10],
    [['repositories'], 12],
    [['repositories', 'x', 'type'], 13],
    [['repositories', 'x', 'inner', 'deep'], 14],
    [['repositories', 'x', 'missing'], 12],
    [['step', 0, 'name'], 16],
    [['step', 1, 'name'], 18],
    [['step', 1, 'with', 'z'], 20],
    [['last'], 21],
    [['nowhere'], 1],
  ]
  expect(lines.map(([path]) => [path, file.lineOf(path)])).toEqual(lines)
})
