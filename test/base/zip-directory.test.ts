import { buffer } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { locateData, readDirectory } from '../../src/base/zip-reader.ts'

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

async function filesIn(zip: Buffer) {
  const source = { sizeBytes: zip.length, read: async ({ start, end }) => zip.subarray(start, end) }
  const entries = await readDirectory(source, { bytesMax: zip.length })
  if (!entries.ok) return { fault: entries.error }
  const files = {}
  for (const [name, entry] of entries.value) {
    const data = await locateData(source, entry)
    files[name] = data && zip.subarray(data.start, data.end).toString()
  }
  return files
}

test.each([
  ['a plain zip file', {}, ''],
  ['zip64', { forceZip64Format: true }, ''],
  ['a zip file with a comment', { comment: 'x'.repeat(60_000) }, ''],
  ['an executable jar', {}, '#!/bin/sh\nexec java -jar "$0"\n'],
  ['an executable jar in zip64', { forceZip64Format: true }, '#!/bin/sh\n'],
])('finds the files of %s', async (_, options, prefix) => {
  expect(await filesIn(Buffer.concat([Buffer.from(prefix), await zipOf(options)]))).toEqual(FILES)
})

test('finds nothing in what is no zip file', async () => {
  for (const size of [0, 100])
    expect(await filesIn(Buffer.alloc(size, 'text'))).toEqual({ fault: 'no-zip' })
})

test('a damaged directory is a fault, and no shorter list', async () => {
  const zip = await zipOf({})
  zip[zip.lastIndexOf('PK\x01\x02')] = 0
  expect(await filesIn(zip)).toEqual({ fault: 'damaged' })
})

test.each([false, true])('never throws on a damaged file (zip64: %s)', async (forceZip64Format) => {
  const zip = await zipOf({ forceZip64Format })
  const damage = fc.array(fc.tuple(fc.nat(zip.length - 1), fc.constantFrom(0, 1, 8, 255)))
  await fc.assert(
    fc.property(damage, fc.nat(40), async (changes, cut) => {
      const damaged = Buffer.from(zip)
      for (const [at, byte] of changes) damaged[at] = byte
      expect(Object.keys(await filesIn(damaged.subarray(cut))).length).toBeLessThan(5)
    }),
    { numRuns: 500 },
  )
})
