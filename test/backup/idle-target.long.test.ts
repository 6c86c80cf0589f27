/** @module-tag full-size */
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { YearNode } from '../system/bench/year-node.ts'
import { DAY_MS } from '../system/bench/year-team.ts'

const REPORTS = [
  'advisories list',
  'claim list',
  'cluster status',
  'doctor',
  'mirror key',
  'storage',
]

// The node inherits the environment, and would reject the test run's variables.
beforeAll(() => {
  const clean = cleanEnvironment()
  for (const name of Object.keys({ ...process.env, ...clean })) vi.stubEnv(name, clean[name])
})

test('a new node accepts a restore after its periodic jobs and reports have run', async () => {
  const node = await YearNode.start({ directory: temporaryDirectory(), settings: 'offline = true' })
  onTestFinished(() => node.close())
  const env = { AETHER_SERVER: node.server.origin, AETHER_TOKEN: node.server.adminToken() }
  await node.pass(2 * DAY_MS)
  for (const command of REPORTS) await aether(command.split(' '), { env })
  await node.pass(2 * DAY_MS)
  const begin = node.send('PUT', '/api/v1/backup/restore?backup=20260101T000000000Z-5f1c0a9be247')
  await expect(begin).resolves.toBeDefined()
})
