/**
 * Stopped clusters of earlier releases start on this version.
 * @module-tag full-size
 */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }
import { STOP_ALL_NODES } from '../../../src/base/previous-release.ts'
import { ownIdentity, recordNode } from '../../../src/platform/agent/shutdown.process.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { ClusterSample, NODES } from '../../support/fixture/cluster-sample.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const LAUNCHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const PATIENT = { timeout: 120_000, interval: 1_000 }

async function unpack(version: string) {
  const sample = await ClusterSample.unpack(version, { directory: temporaryDirectory() })
  onTestFinished(() => sample.close())
  const json = async (...args: string[]) => {
    const { code, output } = await sample.run(LAUNCHER, ...args, '--json')
    expect(code, output).toBe(0)
    return JSON.parse(output.slice(output.indexOf('{')))
  }
  const expectWhole = async (nodes: readonly string[]) => {
    for (const id of nodes) {
      await expect.poll(() => sample.read(LAUNCHER, id), PATIENT).toEqual(sample.content)
    }
  }
  return { sample, json, expectWhole }
}

test.each([
  ['0.2.0', manifest.version],
  ['0.8.0', manifest.version],
  ['0.11.0', manifest.version],
  ['0.12.0', '0.12.0'],
])('a cluster of %s opens whole, with the services of %s', async (release, expected) => {
  const { sample, json, expectWhole } = await unpack(release)
  await sample.start()
  await expectWhole(NODES)
  await expect.poll(async () => (await json('verify')).isIntact, PATIENT).toBe(true)
  const { services } = await json('infra', 'list')
  const versions = services.map(({ version }) => version.split('+')[0])
  expect(new Set(versions)).toEqual(new Set([expected]))
})

test('an old cluster names the member that it waits for, and serves once that is removed', async () => {
  const { sample, json, expectWhole } = await unpack('0.8.0')
  const [n1, n2] = NODES.map((id) => sample.cluster.node(id))
  const { steps } = await json('start', '--check', '--config', n1.config)
  expect(steps[0]).toContain(STOP_ALL_NODES)
  // This process stands for the old node, which recorded no version.
  recordNode(n1.data, { ...(await ownIdentity()), url: n1.origin, isStopping: false })
  expect(await sample.run(LAUNCHER, 'start', '--check', '--config', n1.config)).toMatchObject({
    code: 1,
    output: expect.stringContaining(STOP_ALL_NODES),
  })

  await Promise.all([n1.start(), n2.start()])
  const barrier = async () => (await json('cluster', 'status')).barrier
  await expect.poll(barrier, PATIENT).toMatch(/ n3:.*aether cluster remove n3$/)
  expect(await sendRequest(`${n1.origin}/health/ready`)).toMatchObject({
    status: 503,
    body: expect.stringContaining('aether cluster remove n3'),
  })
  const headers = { Authorization: `Bearer ${sample.token}` }
  for (const path of ['repository/releases/com/acme/lib/1.0/lib-1.0.jar', 'api/v1/blueprints']) {
    const { status } = await sendRequest(`${n1.origin}/${path}`, { headers, timeoutMs: 30_000 })
    expect(status, path).toBe(503)
  }

  // The removal first warns of the node's data directories.
  expect((await sendRequest(`${n1.origin}/api/v1/data-directories`, { headers })).status).toBe(200)
  await expect.poll(() => json('cluster', 'remove', 'n3'), PATIENT).toBeDefined()
  await sample.start(['n1', 'n2'])
  await expectWhole(['n1', 'n2'])
  expect(await barrier()).toBeUndefined()
  await expect.poll(async () => (await json('verify')).isIntact, PATIENT).toBe(true)
})
