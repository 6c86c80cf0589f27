import fs from 'node:fs'
import { expect, test } from 'vitest'
import { runnerDirectory, runnerHome } from '../../../src/platform/runner/paths.disk.ts'
import { writeRecord } from '../../../src/platform/runner/record.disk.ts'
import { chooseHomes, isOnlyRunner } from '../../../src/platform/runner/runner-homes.process.ts'
import { listProcesses } from '../../../src/platform/runner/system/process-table.process.ts'
import { failReads } from '../../support/fixture/failing-read.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test.runIf(process.platform === 'linux')(
  'a failed process listing does not hide a runner',
  async () => {
    const data = temporaryDirectory()
    const home = runnerHome(data, 1)
    fs.mkdirSync(runnerDirectory(home), { recursive: true })
    const runner = (await listProcesses()).find(({ pid }) => pid === process.pid)
    writeRecord(home, { runner, instances: [] })
    expect(await chooseHomes(data)).toEqual({ current: home, retired: [data], listening: [] })
    failReads(fs, 'readdirSync', '/proc')
    expect(await isOnlyRunner(data, data)).toBe(false)
    await expect(chooseHomes(data)).rejects.toMatchObject({ code: 'EMFILE' })
  },
)
