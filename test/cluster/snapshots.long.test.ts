/** "Restore all machines from snapshots", with the commands that the nodes print. */
import { execSync } from 'node:child_process'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { nodeRemovalWarning } from '../../src/api-types/data-directories.ts'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { Admin, bytesOf, jarPath, sha256 } from '../backup/fixture.ts'
import { aether } from '../cli/fixture.ts'
import { ClusterFixture } from '../support/fixture/cluster.ts'
import { moduleJarOf } from '../support/fixture/jar.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { commandIn } from './printed-command.ts'
import { FULL, untilStatus } from './status-summary.ts'

const PATIENCE = { timeout: 200_000, interval: 500 }

const BLUEPRINT = `[blueprint]
  name = "shop"
  min_healthy_time = 0
  [slices."com.example:hello:1.0"]
  data = true
  instances = 2`

test('the advice of the stopped node restores the cluster and its applications', async () => {
  const directory = temporaryDirectory()
  const cluster = await ClusterFixture.found(['n1', 'n2'], { directory })
  const nodes = [...cluster.nodes.values()]
  const [n1, kept] = nodes
  const powerOff = async () => {
    await cluster.close()
    await Promise.all(nodes.map(({ data }) => killRunner(data)))
  }
  onTestFinished(powerOff)
  const start = (...started) =>
    Promise.all(started.map((node) => node.start().then(() => node.ready(PATIENCE.timeout))))
  await start(...nodes)
  await cluster.authorize()
  const token = cluster.credentials['Authorization'].replace('Bearer ', '')
  const admin = new Admin(kept.origin, token, directory)
  const outputOf = async (...words) => (await admin.run(...words)).stdout
  const status = () => outputOf('cluster', 'status')
  const shop = () => outputOf('blueprint', 'status', 'shop')
  await admin.deploy(
    '/repository/releases/com/example/hello/1.0/hello-1.0.jar',
    await moduleJarOf('export const slice = {}'),
  )
  writeFileSync(join(directory, 'shop.toml'), BLUEPRINT)
  await untilStatus(admin, FULL)
  await admin.json('blueprint', 'apply', 'shop.toml')

  // The snapshot of n2 is the only one with this file.
  await powerOff()
  execSync(`cp -a ${n1.data} ${n1.data}.snapshot`)
  await start(...nodes)
  const later = bytesOf('later', 1_000)
  await admin.deploy(jarPath('later'), later)
  await untilStatus(admin, FULL)
  await kept.stop()
  await powerOff()
  execSync(`rm -r ${n1.data} && mv ${n1.data}.snapshot ${n1.data}`)
  await kept.start()
  n1.launch()
  expect((await n1.ends()).code).toBe(1)
  const salvageAndRecover = /aether salvage.*aether cluster recover/s
  expect(n1.logTail()).toMatch(salvageAndRecover)
  await expect.poll(status, PATIENCE).toMatch(salvageAndRecover)
  expect(await status()).not.toMatch(/cluster (remove|drain|add)/)

  await kept.stop()
  const recover = commandIn(n1.logTail(), 'cluster recover', { '<file>': kept.config })
  const [confirmation] = /--[\w-]+/.exec((await aether(recover)).stderr)
  expect(await aether([...recover, confirmation])).toMatchObject({ exitCode: 0 })
  await start(kept)
  const advice = n1.logTail()
  const stop = commandIn(advice, 'stop', { '<directory>': n1.data })
  expect(await aether(stop)).toMatchObject({ exitCode: 0 })
  renameSync(n1.data, `${n1.data}.old`)
  const invited = await outputOf(...commandIn(advice, 'cluster invite'))
  const joined = await aether([...commandIn(invited, 'cluster join'), '--config', n1.config])
  expect(joined.exitCode, joined.stderr).toBe(0)
  const [id] = /shop\.hello\.\d+/.exec(joined.stderr)
  expect(joined.stderr).toContain(nodeRemovalWarning('n1', [{ id, node: 'n1' }]))
  await start(n1)
  await untilStatus(admin, { ...FULL, quorum: '2 of 2' })
  expect(await new Admin(n1.origin, token, directory).digest(jarPath('later'))).toBe(sha256(later))

  const printed = async () => /\bn1\b[^`\n]*`(.+?)`/.exec(await shop())?.[1]
  const move = await vi.waitUntil(printed, PATIENCE)
  execSync(move.replace('<old data directory>', `${n1.data}.old`))
  const state = async () => (await admin.json('blueprint', 'status', 'shop')).state
  await expect.poll(state, PATIENCE).toBe('healthy')
})
