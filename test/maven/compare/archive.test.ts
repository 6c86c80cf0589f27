import { expect, test } from 'vitest'
import { readEntryText, unpackTogether } from '../../../src/maven/compare/archive.ts'
import { readClasses } from '../../../src/maven/compare/classes/jar-classes.ts'
import { zipOf } from '../search/on-nodes/fixture.ts'
import { archiveOf, noPause } from './fixture.ts'

const TEXT = { kind: 'text', text: 'größe\nb\n' }
const HUGE = Buffer.alloc(5_000_000, 'a')

test.each([
  ['UTF-8 with a BOM and CRLF', Buffer.from('\ufeffgröße\r\nb\r\n'), TEXT],
  ['UTF-16', Buffer.from('\ufeffgröße\nb\n', 'utf16le'), TEXT],
  ['Latin-1 with CR', Buffer.from('größe\rb\r', 'latin1'), TEXT],
  ['nothing', Buffer.alloc(0), { kind: 'text', text: '' }],
  ['binary data', Buffer.from('cafebabe0000', 'hex'), { kind: 'binary' }],
  ['too much text', HUGE, { kind: 'too-large' }],
])('reads an entry with %s', async (_, content, expected) => {
  const { zip, entries } = await archiveOf(await zipOf({ file: content }))
  expect(await readEntryText(zip, entries.get('file'))).toEqual(expected)
})

test('an entry is not unpacked beyond its declared size, or beyond the limit', async () => {
  const jar = await archiveOf(await zipOf({ 'A.class': HUGE }))
  const understated = { ...jar.entries.get('A.class'), sizeBytes: 100 }
  expect(await readEntryText(jar.zip, understated)).toEqual({ kind: 'damaged' })
  expect((await readClasses(jar, noPause)).error).toBe(
    'has a class file that is too large: A.class',
  )
})

test('entries are unpacked together, unless one of them is damaged', async () => {
  const { zip, entries } = await archiveOf(await zipOf({ a: 'first', b: 'second' }))
  const [a, b] = entries.values()
  const unpacked = await unpackTogether(zip, [a, b])
  expect([a, b].map((it) => Buffer.from(unpacked.get(it)).toString())).toEqual(['first', 'second'])
  expect(await unpackTogether(zip, [a, { ...b, crc32: 1 }])).toEqual(new Map())
})
