import { AsyncLocalStorage } from 'node:async_hooks'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { Runner, type RunnerOptions } from '../../../src/platform/runner/client.driver.ts'
import type { InstanceSpec, InstanceStatus } from '../../../src/platform/runner/index.ts'
import { readLog } from '../../../src/platform/runner/logs/log-file.disk.ts'
import { logDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'

export type TestNode = {
  readonly runner: Runner
  readonly directory: string
  /** Each state that the runner has told, of one instance. */
  seen(id: string): readonly InstanceStatus[]
  /** Waits for an instance to be like `expected`, or to be gone; gives how it was seen last. */
  until(id: string, expected: Partial<InstanceStatus> | undefined): Promise<InstanceStatus>
  /** What an instance has written, without the words of the runner. */
  output(id: string): Promise<string>
}

/** What the current test has to undo. Vitest's own list is wrong for tests that run side by side. */
const cleanups = new AsyncLocalStorage<(() => unknown)[]>()

/** For `aroundEach` in each file that uses `afterThisTest`, `dataDirectory` or `connectNode`. */
export async function withCleanups(runTest: () => Promise<void>): Promise<void> {
  const own: (() => unknown)[] = []
  try {
    await cleanups.run(own, runTest)
  } finally {
    for (const cleanup of own.toReversed()) await cleanup()
  }
}

export function afterThisTest(cleanup: () => unknown): void {
  cleanups.getStore().push(cleanup)
}

/** As `expect.poll`, for tests that run side by side. */
export function eventually(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, { interval: 10, timeout: 50_000 })
}

/** A data directory that is removed after the test, and what runs for it ended. */
export function dataDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'aether-runner-'))
  afterThisTest(async () => {
    await killRunner(directory)
    rmSync(directory, { recursive: true, force: true })
  })
  return directory
}

/** The node's side of a runner. It stands behind what runs, unless `options` say otherwise. */
export async function connectNode(
  directory = dataDirectory(),
  options: Partial<RunnerOptions> = {},
): Promise<TestNode> {
  const states: (readonly InstanceStatus[])[] = []
  const runner = await Runner.connect({
    ...SILENT,
    ...options,
    directory,
    onState: (instances) => states.push(instances),
  })
  afterThisTest(() => runner.close())
  const seen = (id: string) => states.flat().filter((status) => status.id === id)
  return {
    runner,
    directory,
    seen,
    async until(id, expected) {
      const last = () => states.at(-1)?.find((status) => status.id === id)
      await eventually(() =>
        expected ? expect(last()).toMatchObject(expected) : expect(last()).toBeUndefined(),
      )
      return seen(id).at(-1) as InstanceStatus
    },
    async output(id) {
      const lines = await readLog(logDirectory(directory, id), 1_000)
      return lines.flatMap(({ stream, text }) => (stream === 'aether' ? [] : text)).join('\n')
    },
  }
}

const SILENT = {
  isCurrent: () => true,
  heardAgoMs: () => Number.POSITIVE_INFINITY,
  mayOverlap: () => false,
  onState: () => {},
  onFailure: () => {},
}

/** A program in JavaScript, which finds its port in `PORT`. */
export function script(
  id: string,
  code: string,
  changes: Partial<InstanceSpec> = {},
): InstanceSpec {
  return {
    id,
    revision: '1',
    command: process.execPath,
    args: ['--eval', code],
    env: { PORT: '{port}' },
    cwd: '/',
    memoryBytes: 500_000_000,
    startTimeoutMs: 30_000,
    graceMs: 5_000,
    ...changes,
  }
}

/** Answers each request with the number of its process. */
export const SERVER = `require('http').createServer((_, answer) => answer.end(String(process.pid)))
  .listen(process.env.PORT, '127.0.0.1')`

export function isRunning(pid: number | undefined): boolean {
  try {
    return pid !== undefined && process.kill(pid, 0)
  } catch {
    return false
  }
}
