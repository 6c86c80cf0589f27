import { buffer } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { parseFileName } from '../../src/console/developer/upload/file-name.ts'
import { zipEntries } from '../../src/console/developer/upload/zip-entries.ts'

test.each([
  ['my-app-1.0.jar', '', 'my-app|1.0||jar'],
  ['guava-33.0-jre.jar', '', 'guava|33.0-jre||jar'],
  ['app-2.0-SNAPSHOT-sources.jar', '', 'app|2.0-SNAPSHOT|sources|jar'],
  ['log4j-1.2-api-2.0-linux-x64.tar.gz', '2.0', 'log4j-1.2-api|2.0|linux-x64|tar.gz'],
  ['app-1.0.jar.asc', '1.0', 'app|1.0||jar.asc'],
  ['app-1.0.Final.pom', '', 'app|1.0.Final||pom'],
  ['app.jar', '1.0', 'app|||jar'],
  ['pom.xml', '', '|||pom'],
  ['app-1.0', '', 'app|1.0||'],
])('reads the name %s with the version "%s"', (name, version, parts) => {
  expect(Object.values(parseFileName(name, version)).join('|')).toBe(parts)
})

function zipOf(files: Record<string, string>, compress = true, comment = ''): Promise<Buffer> {
  const zip = new ZipFile()
  for (const [name, text] of Object.entries(files))
    zip.addBuffer(Buffer.from(text), name, { compress })
  zip.end({ comment })
  return buffer(zip.outputStream)
}

async function contentsOf(archive: Uint8Array) {
  const entries = (await zipEntries(new Blob([archive]), /^/)) ?? []
  const texts = entries.map(async ({ name, read }) => [name, await (await read())?.text()])
  return Object.fromEntries(await Promise.all(texts))
}

test('reads what an archive was made of', async () => {
  const files = fc.dictionary(fc.stringMatching(/^[a-zé]{1,9}\/[\w-]{1,9}$/), fc.string(), {
    maxKeys: 4,
  })
  const property = fc.property(files, fc.boolean(), fc.string(), async (files, ...how) => {
    expect(await contentsOf(await zipOf(files, ...how))).toEqual({ ...files })
  })
  await fc.assert(property, { numRuns: 20 })
})

test.each([
  ['ZIP64', '', true],
  ['a launch script', '#!/bin/sh\nexec java -jar "$0"\n', false],
  ['both', '#!/bin/sh\n', true],
])('reads a jar with %s', async (_, script, forceZip64Format) => {
  const zip = new ZipFile()
  zip.addBuffer(Buffer.from('version=1'), 'a/pom.properties', { forceZip64Format })
  zip.end({ forceZip64Format })
  const jar = Buffer.concat([Buffer.from(script), await buffer(zip.outputStream)])
  expect(await contentsOf(jar)).toEqual({ 'a/pom.properties': 'version=1' })
})

test('never rejects for a damaged archive', async () => {
  const archive = await zipOf({ 'a/pom.xml': '<project/>', 'b/c': 'text' })
  const place = fc.nat(archive.length - 1)
  const property = fc.property(
    fc.array(fc.tuple(place, fc.nat(255))),
    place,
    async (changes, cut) => {
      const damaged = Uint8Array.from(archive)
      for (const [at, byte] of changes) damaged[at] = byte
      for (const bytes of [damaged, damaged.subarray(cut), damaged.subarray(0, cut)]) {
        expect(Object.keys(await contentsOf(bytes)).length).toBeLessThanOrEqual(2)
      }
    },
  )
  await fc.assert(property, { numRuns: 60 })
})

test('does not unpack an entry that is larger than any POM', async () => {
  expect(await contentsOf(await zipOf({ 'pom.xml': ' '.repeat(5_000_000) }))).toStrictEqual({
    'pom.xml': undefined,
  })
})
