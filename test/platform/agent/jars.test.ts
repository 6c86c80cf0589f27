import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, expect, it, vi } from 'vitest'
import { JarFiles } from '../../../src/platform/agent/jars.disk.ts'
import { openBlobs } from '../../maven/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const MINUTE_MS = 60_000

afterEach(() => void vi.useRealTimers())

it('removes a jar with all that was made of it ten minutes after it was needed last', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  const { store, close } = await openBlobs()
  const directory = temporaryDirectory()
  const jars = new JarFiles(store, directory)
  const stored = await Promise.all(
    ['old', 'new'].map((text) => store.put(Readable.from([Buffer.from(text)]), {})),
  )
  const [old, current] = stored.map((it) => {
    if (!it.ok) throw new Error(it.error.kind)
    return it.value.digest
  })
  if (old === undefined || current === undefined) throw new Error('nothing was stored')
  for (const digest of [old, current]) {
    expect(await jars.path(digest)).toEqual({ ok: true, value: join(directory, `${digest}.jar`) })
    mkdirSync(join(directory, digest, 'files'), { recursive: true })
  }
  writeFileSync(join(directory, `${'0'.repeat(64)}.jar.part`), 'of a process that was killed')
  vi.advanceTimersByTime(9 * MINUTE_MS)
  await jars.keep(new Set([current]))
  expect(existsSync(join(directory, `${old}.jar`))).toBe(true)
  vi.advanceTimersByTime(2 * MINUTE_MS)
  await jars.keep(new Set([current]))
  const left = [old, current, '0'.repeat(64)].flatMap((digest) =>
    ['.jar', '/files', '.jar.part'].filter((end) => existsSync(join(directory, digest + end))),
  )
  expect(left).toEqual(['.jar', '/files'])
  expect(existsSync(join(directory, `${current}.jar`))).toBe(true)
  await close()
})

it.each([
  ['empty', ''],
  ['cut off', 'a j'],
  ['partly zeros', 'a j\0\0'],
])('fetches a jar again that is %s, and removes an unfinished copy', async (_, damaged) => {
  const { store, close } = await openBlobs()
  const { digest } = (await store.put(Readable.from([Buffer.from('a jar')]), {})).value
  const directory = temporaryDirectory()
  writeFileSync(join(directory, `${digest}.jar`), damaged)
  writeFileSync(join(directory, `${digest}.jar.0123abcd.part`), 'a')
  const path = await new JarFiles(store, directory).path(digest)
  expect(readFileSync(path.value, 'utf8')).toBe('a jar')
  expect(readdirSync(directory)).toEqual([`${digest}.jar`])
  await close()
})

it('keeps the dependencies of a class path list that it fails to read', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  const { store, close } = await openBlobs()
  const directory = temporaryDirectory()
  const list = '1'.repeat(64)
  const dependency = join(directory, `${'2'.repeat(64)}.jar`)
  writeFileSync(dependency, 'a jar')
  // Reading a directory fails with another error than ENOENT, even for root.
  mkdirSync(join(directory, `${list}.jar`))
  vi.advanceTimersByTime(11 * MINUTE_MS)
  await expect(new JarFiles(store, directory).keep(new Set(), [list])).rejects.toThrow('EISDIR')
  expect(existsSync(dependency)).toBe(true)
  await close()
})
