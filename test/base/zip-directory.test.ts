import { buffer } from 'node:stream/consumers'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { localHeaderLength, locateDirectory, parseDirectory } from '../../src/base/zip-directory.ts'

const FILES = { 'a.txt': 'first', 'é/b.class': 'second', empty: '' }

function zipOf({ forceZip64Format = false, comment = '' }): Promise<Buffer> {
  const zip = new ZipFile()
  zip.addEmptyDirectory('é')
  for (const [name, content] of Object.entries(FILES)) {
    zip.addBuffer(Buffer.from(content), name, { compress: false, forceZip64Format })
  }
  zip.end({ forceZip64Format, comment })
  return buffer(zip.outputStream)
}

function filesIn(zip: Buffer) {
  const place = locateDirectory(zip, zip.length)
  if (place === undefined) return undefined
  const entries = new Map(parseDirectory(zip.subarray(place.start, place.end), place.prefix))
  return Object.fromEntries(
    Array.from(entries, ([name, { offset, storedBytes }]) => {
      const start = offset + (localHeaderLength(zip.subarray(offset)) ?? 0)
      return [name, zip.subarray(start, start + storedBytes).toString()]
    }),
  )
}

test.each([
  ['a plain zip file', {}, ''],
  ['zip64', { forceZip64Format: true }, ''],
  ['a zip file with a comment', { comment: 'x'.repeat(60_000) }, ''],
  ['an executable jar', {}, '#!/bin/sh\nexec java -jar "$0"\n'],
  ['an executable jar in zip64', { forceZip64Format: true }, '#!/bin/sh\n'],
])('finds the files of %s', async (_, options, prefix) => {
  expect(filesIn(Buffer.concat([Buffer.from(prefix), await zipOf(options)]))).toEqual(FILES)
})

test('finds nothing in what is no zip file', () => {
  expect([filesIn(Buffer.alloc(0)), filesIn(Buffer.alloc(100, 'text'))]).toEqual([
    undefined,
    undefined,
  ])
})

test.each([false, true])('never throws on a damaged file (zip64: %s)', async (forceZip64Format) => {
  const zip = await zipOf({ forceZip64Format })
  const damage = fc.array(fc.tuple(fc.nat(zip.length - 1), fc.constantFrom(0, 1, 8, 255)))
  fc.assert(
    fc.property(damage, fc.nat(40), (changes, cut) => {
      const damaged = Buffer.from(zip)
      for (const [at, byte] of changes) damaged[at] = byte
      expect(Object.keys(filesIn(damaged.subarray(cut)) ?? {}).length).toBeLessThan(5)
    }),
    { numRuns: 500 },
  )
})
