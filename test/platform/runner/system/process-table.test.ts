import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished, test, vi } from 'vitest'
import { familyOf, type ProcessEntry } from '../../../../src/platform/runner/system/family.ts'
import {
  listProcesses,
  measureMemory,
} from '../../../../src/platform/runner/system/process-table.process.ts'

test('lists the same with and without /proc', async () => {
  const code =
    "const all = Buffer.alloc(100_000_000, 1); console.log('up'); setInterval(() => all, 1e6)"
  const child = spawn(process.execPath, ['--eval', code])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  const isIt = ({ pid }: ProcessEntry) => pid === child.pid
  const [here] = (await listProcesses()).filter(isIt)
  expect(here).toMatchObject({ parent: process.pid })

  vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin')
  onTestFinished(() => void vi.restoreAllMocks())
  // The query makes Node load the module again.
  const elsewhere = await import(
    `../../../../src/platform/runner/system/process-table.process.ts?${process.platform}`
  )
  const [there] = (await elsewhere.listProcesses()).filter(isIt)
  expect(there).toMatchObject({ parent: process.pid, group: here?.group })
  expect(there?.start).toMatch(/^\w{3} \w{3} \d+ \d\d:\d\d:\d\d \d{4}$/)
  for (const bytes of [measureMemory([here].flatMap((it) => it ?? [])), there?.memoryBytes]) {
    expect(bytes).toBeGreaterThan(100_000_000)
    expect(bytes).toBeLessThan(250_000_000)
  }
})

test('finds what descends from a process, and nobody who has only got its number', () => {
  const entry = (pid: number, parent: number, group: number, start = 'now') =>
    ({ pid, parent, group, start, cpuMs: 0 }) satisfies ProcessEntry
  const table = [entry(1, 0, 1), entry(7, 5, 7), entry(6, 1, 5), entry(5, 1, 5), entry(8, 7, 7)]
  const pids = (start: string) => familyOf([{ pid: 5, start }], table).map(({ pid }) => pid)
  expect(pids('now').toSorted()).toEqual([5, 6, 7, 8])
  expect(pids('before')).toEqual([])
})
