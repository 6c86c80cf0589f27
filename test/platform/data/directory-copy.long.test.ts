import { spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { PieceStore } from '../../../src/base/piece-store.ts'
import {
  copyDirectory,
  restoreDirectory,
} from '../../../src/platform/data/directory-copy.process.ts'
import { statFields } from '../../../src/platform/runner/system/process-table.process.ts'
import { ContextNode } from '../../slice/context/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const ID = 'shop.db.1'

/** Writes a counter to `a` and then to `z`, so a power cut leaves `a` at most one ahead. */
const COUNTER = `
  const fs = require('node:fs')
  const files = ['a', 'z'].map((name) => fs.openSync(name, 'w'))
  const count = (n) => files.forEach((file) => fs.writeSync(file, String(n).padStart(12), 0))
  let n = 0
  count(n)
  setInterval(() => count(++n), 1)
  console.log('ready')`

async function setUp() {
  const node = await ContextNode.open()
  onTestFinished(() => node.close())
  const { map, blobs } = node.inside
  const store = new PieceStore({ map, blobs, newRequestId: () => crypto.randomUUID() })
  const home = temporaryDirectory()
  const directory = join(home, 'data')
  fs.mkdirSync(directory)
  const options = { id: ID, directory, signal: new AbortController().signal }
  const copy = (pid, previous) => copyDirectory(store, { ...options, pid, previous })
  return { store, home, directory, copy }
}

async function startCounter(cwd: string): Promise<number> {
  const child = spawn(process.execPath, ['-e', COUNTER], { cwd, detached: true })
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  return child.pid
}

const countIn = (directory: string, name = 'a') => Number(fs.readFileSync(join(directory, name)))

async function expectProgress(directory: string): Promise<void> {
  const count = countIn(directory)
  await expect.poll(() => countIn(directory)).toBeGreaterThan(count)
}

test('a copy has files of one moment, and the instance continues', async () => {
  const { store, home, directory, copy } = await setUp()
  fs.writeFileSync(join(directory, 'middle'), Buffer.alloc(30e6))
  const pid = await startCounter(directory)
  let previous: Awaited<ReturnType<typeof copy>> | undefined
  for (const name of ['first', 'second']) {
    const confirmed = countIn(directory, 'z')
    fs.utimesSync(join(directory, 'middle'), new Date(), new Date())
    previous = await copy(pid, previous)
    const restored = join(home, name)
    await restoreDirectory(store, previous.digest, restored)
    expect(countIn(restored, 'z')).toBeGreaterThanOrEqual(confirmed)
    expect([0, 1]).toContain(countIn(restored) - countIn(restored, 'z'))
    await expectProgress(directory)
  }
})

test('a copy fails if the files change during the freeze, and the instance continues', async () => {
  const { home, directory, copy } = await setUp()
  fs.writeFileSync(join(directory, 'middle'), Buffer.alloc(100e6))
  await startCounter(directory)
  const pid = await startCounter(home)
  await expect(copy(pid)).rejects.toThrow(/another program changes|within 2 seconds/)
  await expectProgress(home)
})

test('an instance continues even if the program that has frozen it is killed', async () => {
  const { directory, store } = await setUp()
  fs.writeFileSync(join(directory, 'middle'), '')
  fs.truncateSync(join(directory, 'middle'), 300e6)
  const pid = await startCounter(directory)
  const abort = new AbortController()
  const copying = copyDirectory(store, { id: ID, directory, pid, signal: abort.signal })
  const state = () => statFields(fs.readFileSync(`/proc/${pid}/stat`, 'latin1'))[0]
  await expect.poll(state, { interval: 5 }).toBe('T')
  abort.abort()
  await expect(copying).rejects.toThrow()
  await expectProgress(directory)
})

test.each([
  [[{ path: '../outside', kind: 'file' }]],
  [
    [
      { path: 'link', kind: 'link', target: '..' },
      { path: 'link/outside', kind: 'file' },
    ],
  ],
])('a restore writes nothing outside the directory for %j', async (files) => {
  const { store, home } = await setUp()
  const list = JSON.stringify(files.map((file) => ({ ...file, mode: 0o600, pieces: [] })))
  const digest = await store.add(ID, Buffer.from(list), new Set())
  await expect(restoreDirectory(store, digest, join(home, 'new'))).rejects.toThrow('outside')
  expect(fs.readdirSync(home).sort()).toEqual(['data', 'new.part'])
})
