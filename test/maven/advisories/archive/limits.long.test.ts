import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { zipOf } from '../../search/on-nodes/fixture.ts'
import { libraryOf } from '../contents/fixture.ts'
import { classOf, packTar, packZip } from './fixture.ts'

const HEAP_MB = 48
const GROWTH_MB_MAX = 150

const READER = `
  const { readLocalJar } = await import(${JSON.stringify(import.meta.resolve('../../../../src/cli/input/local-jar.ts'))})
  const before = process.resourceUsage().maxRSS
  const { value: { gaps, archives, isAborted = false } } = await readLocalJar(process.argv[1])
  const growthMB = (process.resourceUsage().maxRSS - before) / 1024
  console.log(JSON.stringify({ gaps, isAborted, archives: archives.length, growthMB }))`

/** Reads the file in a process with a small heap. */
async function readCapped(bytes: Buffer) {
  const path = join(temporaryDirectory(), 'app.jar')
  writeFileSync(path, bytes)
  const args = [`--max-old-space-size=${HEAP_MB}`, '--input-type=module', '-e', READER, path]
  const read = JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
  expect(read.growthMB).toBeLessThan(GROWTH_MB_MAX)
  return read
}

const MIB = 1_024 * 1_024
const WHOLE = { gaps: [], isAborted: false }
const abortedFor = (limit: string) => ({
  isAborted: true,
  gaps: [expect.stringMatching(new RegExp(`^app\\.jar .*${limit}`))],
})
const filesOf = (count: number, content: (at: number) => Buffer) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${at}`, content(at)]))

test('unpacks a gibibyte and 32 times the file, and no more', async () => {
  const member = gzipSync(Buffer.alloc(MIB))
  // The file's own bytes count too.
  const most = Math.floor((1_024 * MIB) / (MIB - 31 * member.length))
  const read = (count) => readCapped(Buffer.concat(Array(count).fill(member)))
  expect(await read(most + 1)).toMatchObject(abortedFor('unpacked'))
  const tar = Buffer.concat([gzipSync(packTar({ a: '' })), ...Array(most).fill(member)])
  expect(await readCapped(tar)).toMatchObject(WHOLE)
})

test('reads 10,000 nested archives, and no more', async () => {
  const jar = await libraryOf('a:b:1')
  const read = (count) => readCapped(packZip(filesOf(count, () => jar)))
  expect(await read(10_000)).toMatchObject({ ...WHOLE, archives: 10_001 })
  expect(await read(10_001)).toMatchObject(abortedFor('10,000'))
})

test('keeps 200,000 names of libraries and packages, and no more', async () => {
  const jar = packZip(
    filesOf(20_000, (at) => classOf(`org/some/p${at}/A`)),
    { isStored: true },
  )
  const jars = filesOf(10, () => jar)
  expect(await readCapped(packZip(jars))).toMatchObject(WHOLE)
  expect(await readCapped(packZip({ ...jars, more: classOf('a/B') }))).toMatchObject(
    abortedFor('packages'),
  )
})

test('reads large deflated jars on each of eight levels, and no ninth', async () => {
  const padding = randomBytes(4 * MIB)
  let jar = await libraryOf('a:b:1')
  for (let level = 0; level < 8; level++) jar = packZip({ padding, jar }, { descriptor: 'signed' })
  expect(await readCapped(jar)).toMatchObject({ ...WHOLE, archives: 9 })
  expect((await readCapped(packTar({ jar }))).gaps).toEqual([expect.stringContaining('8 levels')])
})

test('reads an SBOM of 8 MiB, and no larger one', async () => {
  const sbom = '{"components":[{"purl":"pkg:maven/a/b@1"}]}'
  const read = (size) => readCapped(packZip({ 'META-INF/sbom/a.json': sbom.padEnd(size) }))
  expect(await read(8 * MIB)).toMatchObject(WHOLE)
  expect((await read(8 * MIB + 1)).gaps).toEqual([
    expect.stringMatching(/^app\.jar → META-INF\/sbom\/a\.json .*large/),
  ])
})

test('reads a nested jar that is larger than the memory', async () => {
  const [inner, outer] = [new ZipFile(), new ZipFile()]
  inner.addReadStream(Readable.from(Array(400).fill(Buffer.alloc(MIB))), 'zeros', {
    compress: false,
  })
  inner.addBuffer(await libraryOf('a:b:1'), 'last.jar')
  outer.addReadStream(inner.outputStream, 'large.war')
  for (const zip of [inner, outer]) zip.end()
  expect(await readCapped(await buffer(outer.outputStream))).toMatchObject({
    ...WHOLE,
    archives: 3,
  })
})

test('reads a jar with 300,000 classes', async () => {
  const one = classOf('org/sdk/A')
  expect(
    await readCapped(
      packZip(
        filesOf(300_000, () => one),
        { isStored: true },
      ),
    ),
  ).toMatchObject(WHOLE)
})

test('stops in jars that have sixteen copies of each other, six levels deep', async () => {
  let jar = await libraryOf('a:b:1')
  for (let level = 0; level < 6; level++) jar = await zipOf(filesOf(16, () => jar))
  expect(await readCapped(jar)).toMatchObject({ isAborted: true, archives: 10_001 })
})
