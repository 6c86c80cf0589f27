import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { removeOldLogs } from '../../../../src/platform/runner/logs/log-retention.disk.ts'
import { logPath } from '../../../../src/platform/runner/logs/log-writer.disk.ts'
import { logDirectory } from '../../../../src/platform/runner/paths.disk.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

test('the most recently written logs are kept, however old their directories are', async () => {
  const data = temporaryDirectory()
  const addLog = (id: string, createdAt: number, writtenAt: number) => {
    const directory = logDirectory(data, id)
    mkdirSync(directory, { recursive: true })
    writeFileSync(logPath(directory, 1), 'line\n')
    utimesSync(logPath(directory, 1), writtenAt, writtenAt)
    utimesSync(directory, createdAt, createdAt)
  }
  addLog('long-running', 1, 1_000)
  for (let at = 10; at < 60; at++) addLog(`brief-${at}`, at, at)
  await removeOldLogs(data, () => false)
  const kept = readdirSync(join(data, 'instances'))
  expect(kept).toContain('long-running')
  expect(kept).not.toContain('brief-10')
  expect(kept).toHaveLength(50)
})
