import { join } from 'node:path'
import { expect, test } from 'vitest'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startCompany } from './fixture.ts'

test('the previous release refuses a plan, and the command line sends it none', async () => {
  const root = unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory())
  const { admin } = await startCompany('', { launcher: join(root, 'bin/aether.mjs') })
  await admin.deploy('com.lib:base:1')
  const inputs = {
    delete: { target: 'com.lib:base' },
    purge: { all: true },
    'clean-up': { repository: 'releases' },
    'publish-stage': { id: 'any' },
    'drop-stage': { id: 'any' },
  }
  for (const [method, input] of Object.entries(inputs)) {
    const path = `/api/v1/services/artifact-repo/${method}`
    const body = JSON.stringify({ ...input, plan: '0-1' })
    const sent = await admin.send('POST', path, body, { 'Content-Type': 'application/json' })
    expect(sent, method).toMatchObject({ status: 400, text: expect.stringContaining('plan') })
  }
  expect((await admin.answer('delete com.lib:base')).exitCode).toBe(0)
  await admin.ok('trash purge --all')
})
