import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { utf8 } from '../../../src/base/bytes.ts'
import {
  announcedSums,
  formatError,
  parseSumFile,
} from '../../../src/maven/proxy/download-validation.ts'

const sha1 = hash('sha1', 'a')
const sha256 = hash('sha256', 'a')

test.each([
  [{ 'x-checksum-sha1': sha1 }, { sha1 }],
  [
    { 'x-checksum-sha1': sha1, 'x-checksum-sha256': sha256.toUpperCase() },
    { sha1, sha256 },
  ],
  [{ 'x-goog-meta-checksum-sha1': sha1 }, { sha1 }],
  [{ 'x-amz-meta-checksum-sha1': sha1 }, { sha1 }],
  [{ 'x-checksum-sha1': 'none', 'x-checksum-md5': hash('md5', 'a') }, {}],
])('finds the checksums in %j', (headers, sums) => {
  expect(announcedSums(headers)).toEqual(sums)
})

test('takes a page in place of a checksum for none', () => {
  expect(parseSumFile(utf8(`${sha1}  a.jar\n`))).toEqual({ sha1 })
  expect(parseSumFile(utf8('<html>Not found</html>'))).toEqual({})
  expect(parseSumFile(new Uint8Array([0xff, 0xfe, 0xff]))).toEqual({})
})

async function zip(comment: string): Promise<Buffer> {
  const file = new ZipFile()
  file.addBuffer(Buffer.from('text'), 'a.txt')
  file.end({ comment } as Parameters<ZipFile['end']>[0])
  return buffer(file.outputStream)
}

test.each(['', 'with a comment'])(
  'knows a whole zip file from a part of one, comment %j',
  async (comment) => {
    const whole = await zip(comment)
    expect(formatError('a.jar', whole, whole)).toBeUndefined()
    for (const size of [0, 4, whole.length - 1]) {
      expect(formatError('a.jar', whole, whole.subarray(0, size))).toBeDefined()
    }
  },
)

test.each([
  ['a.pom', '<project><a/></project>\n<!-- end -->\n', true],
  ['a.pom', '\uFEFF<?xml version="1.0"?><m:project></m:project>', true],
  ['a.pom', '<project><a/>', false],
  ['a.pom', '<project><a>1</a', false],
  ['a.pom', 'Not found', false],
  ['a.pom', ' <!doctype HTML><html></html>', false],
  ['a.module', '<html></html>', false],
  ['a.module', '{}', true],
  ['a.html', '<html></html>', true],
])('%s may be %j: %s', (path, body, isFine) => {
  const bytes = Buffer.from(body)
  expect(formatError(path, bytes, bytes) === undefined).toBe(isFine)
})
