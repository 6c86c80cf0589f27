import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { jarOf } from '../../../fixture/jar.ts'
import { temporaryDirectory } from '../../../fixture/server.ts'
import { zipOf } from '../../search/on-nodes/fixture.ts'
import { libraryOf } from './fixture.ts'

const HEAP_MB = 48
const GROWTH_MB_MAX = 150

const READER = `
  const { readLocalJar } = await import(${JSON.stringify(import.meta.resolve('../../../../src/cli/input/local-jar.ts'))})
  const before = process.resourceUsage().maxRSS
  const { value: { gaps, archives } } = await readLocalJar(process.argv[1])
  const growthMB = (process.resourceUsage().maxRSS - before) / 1024
  console.log(JSON.stringify({ gaps, archives: archives.length, growthMB }))`

/** Reads the file in a process with a small heap. */
async function readCapped(bytes: Buffer) {
  const path = join(temporaryDirectory(), 'app.jar')
  writeFileSync(path, bytes)
  const args = [`--max-old-space-size=${HEAP_MB}`, '--input-type=module', '-e', READER, path]
  const read = JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
  expect(read.growthMB).toBeLessThan(GROWTH_MB_MAX)
  return read
}

test('stops at a nested jar that unpacks to far more than its size', async () => {
  const zip = new ZipFile()
  zip.addReadStream(Readable.from(Array(400).fill(Buffer.alloc(1_024 * 1_024))), 'zeros.jar')
  zip.end()
  const { gaps } = await readCapped(await buffer(zip.outputStream))
  expect(gaps).toEqual(['app.jar → zeros.jar unpacks to too many bytes'])
})

test('stops in jars that have sixteen copies of each other, six levels deep', async () => {
  let jar = await libraryOf('a:b:1')
  for (let level = 0; level < 6; level++) {
    jar = await zipOf(Object.fromEntries(Array.from({ length: 16 }, (_, at) => [`${at}.jar`, jar])))
  }
  const { gaps, archives } = await readCapped(jar)
  expect(gaps[0]).toMatch(/is nested too deeply/)
  expect(archives).toBeLessThanOrEqual(5_001)
})

test('reads large jars on every level', async () => {
  const padding = Buffer.alloc(12_000_000)
  let jar = await libraryOf('a:b:1')
  for (let level = 0; level < 4; level++) {
    jar = await jarOf(undefined, [
      ['padding', padding],
      ['inner.jar', jar],
    ])
  }
  expect(await readCapped(jar)).toMatchObject({ gaps: [], archives: 5 })
})

test('says so when a jar has more libraries than are read', async () => {
  const empty = await jarOf(undefined, [])
  const jar = await jarOf(
    undefined,
    Array.from({ length: 6_000 }, (_, at) => [`${at}.jar`, empty]),
  )
  const { gaps, archives } = await readCapped(jar)
  expect({ gaps, archives }).toEqual({
    gaps: [expect.stringMatching(/more than 5000/)],
    archives: 5_001,
  })
})
