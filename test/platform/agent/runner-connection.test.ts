import fs from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { NodeLease } from '../../../src/platform/agent/node-lease.driver.ts'
import { RunnerConnection } from '../../../src/platform/agent/runner-connection.driver.ts'
import { runnerDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { writeRecord } from '../../../src/platform/runner/record.disk.ts'
import { failReads } from '../../support/fixture/failing-read.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test.runIf(process.platform === 'linux')('retries a failed connection to the runner', async () => {
  const directory = temporaryDirectory()
  fs.mkdirSync(runnerDirectory(directory))
  writeRecord(directory, { runner: { pid: process.pid, start: 'earlier boot' }, instances: [] })
  const lease = new NodeLease({ isAlone: true })
  const connection = new RunnerConnection({ directory, lease, onState() {}, report() {} })
  onTestFinished(() => connection.close(false))
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const restoreReads = failReads(fs, 'readdirSync', '/proc')
  await connection.run([])
  expect(connection.runner).toBeUndefined()
  restoreReads()
  vi.runOnlyPendingTimers()
  vi.useRealTimers()
  await expect.poll(() => connection.runner).toBeDefined()
})
