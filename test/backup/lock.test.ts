import { mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { DirectoryLock, isLocked } from '../../src/backup/lock.disk.ts'
import { DiskStorage } from '../../src/backup/storage.disk.ts'
import { aether, temporaryDirectory } from '../cli/fixture.ts'

function newDirectory() {
  const directory = temporaryDirectory()
  mkdirSync(join(directory, 'locks'))
  return directory
}

test('at most one of several writers gets the lock, and the next after its release', async () => {
  const directory = newDirectory()
  const tried = await Promise.allSettled(
    [1, 2, 3].map(() => DirectoryLock.acquire(new DiskStorage(directory))),
  )
  const held = tried.filter((it) => it.status === 'fulfilled')
  expect(held.length).toBeLessThan(2)
  await held[0]?.value.release()
  await DirectoryLock.acquire(new DiskStorage(directory))
  await expect(DirectoryLock.acquire(new DiskStorage(directory))).rejects.toThrow(
    'another backup is writing',
  )
})

test('a lock that was not refreshed is taken over, and its holder finds out', async () => {
  const directory = newDirectory()
  const stalled = await DirectoryLock.acquire(new DiskStorage(directory))
  const file = join(directory, 'locks', readdirSync(join(directory, 'locks'))[0]!)
  utimesSync(file, 0, 0)
  vi.setSystemTime(Date.now() + 30_000)
  onTestFinished(() => void vi.useRealTimers())
  await stalled.refresh()
  await expect(DirectoryLock.acquire(new DiskStorage(directory))).rejects.toThrow(
    'another backup is writing',
  )
  utimesSync(file, 0, 0)
  await DirectoryLock.acquire(new DiskStorage(directory))
  await expect(stalled.refresh()).rejects.toThrow('lost its lock')
})

test('a directory is locked until its lock is released, expires or loses its process', async () => {
  const directory = newDirectory()
  const storage = new DiskStorage(directory)
  await (await DirectoryLock.acquire(storage)).release()
  expect(await isLocked(storage)).toBe(false)
  await DirectoryLock.acquire(storage)
  expect(await isLocked(storage)).toBe(true)
  const file = join(directory, 'locks', readdirSync(join(directory, 'locks'))[0])
  utimesSync(file, 0, 0)
  expect(await isLocked(storage)).toBe(false)
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), pid: 2 ** 30 }))
  expect(await isLocked(storage)).toBe(false)
  expect(readdirSync(join(directory, 'locks'))).toHaveLength(1)
})

test('backup list needs a directory if no settings name one', async () => {
  const { exitCode, stderr } = await aether(['backup', 'list'])
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('Name the directory')])
})

test('backup list says that the first backup is running, and still fails', async () => {
  const directory = newDirectory()
  await DirectoryLock.acquire(new DiskStorage(directory))
  const { exitCode, stdout, stderr } = await aether(['backup', 'list', directory, '--json'])
  expect([exitCode, JSON.parse(stdout).isRunning]).toEqual([1, true])
  expect(stderr).toContain('a backup is running')
})
