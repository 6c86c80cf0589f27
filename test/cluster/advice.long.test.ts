/**
 * Takes the commands that a status or an error recommends from the output, and runs them in that
 * state. `snapshots.long.test.ts` does the same for restored snapshots.
 */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { Admin, bytesOf, jarPath, sha256 } from '../backup/fixture.ts'
import { aether } from '../cli/fixture.ts'
import { ClusterFixture } from '../support/fixture/cluster.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { commandIn } from './printed-command.ts'
import { FULL, untilStatus } from './status-summary.ts'

const PATIENCE = { timeout: 200_000, interval: 250 }

const RELEASE = bytesOf('release', 1_000)

async function start(node) {
  node.launch()
  await node.ready(PATIENCE.timeout)
}

/** Starts a cluster that has one release. Commands go to `kept`, and `lost` is the node that fails. */
async function startCluster(size: number) {
  const directory = temporaryDirectory()
  const ids = Array.from({ length: size }, (_, index) => `n${index + 1}`)
  const cluster = await ClusterFixture.found(ids, { directory })
  const nodes = [...cluster.nodes.values()]
  onTestFinished(async () => {
    await cluster.close()
    await Promise.all(nodes.map(({ data }) => killRunner(data)))
  })
  await Promise.all(nodes.map(start))
  await cluster.authorize()
  const token = cluster.credentials['Authorization'].replace('Bearer ', '')
  const [kept, lost] = [nodes[0], nodes.at(-1)]
  const admin = new Admin(kept.origin, token, directory)
  const status = async () => (await admin.run('cluster', 'status')).stdout
  await admin.deploy(jarPath('release'), RELEASE)
  await untilStatus(admin, FULL)

  /** Runs the printed command, and returns its output. */
  async function follow(text: string, command: string, placeholders = {}) {
    const ran = await admin.run(...commandIn(text, command, placeholders))
    expect(ran.exitCode, ran.stderr).toBe(0)
    return ran.stdout
  }

  async function statusWith(advice: string) {
    await expect.poll(status, PATIENCE).toContain(advice)
    return status()
  }

  async function recover(advice: string) {
    await kept.kill()
    const command = commandIn(advice, 'cluster recover', { '<file>': kept.config })
    const [confirmation] = /--[\w-]+/.exec((await aether(command)).stderr)
    const recovered = await aether([...command, confirmation])
    expect(recovered.exitCode, recovered.stderr).toBe(0)
    await kept.start()
    return recovered.stdout
  }

  async function moveAside(advice: string) {
    await follow(advice, 'stop', { '<directory>': lost.data })
    renameSync(lost.data, `${lost.data}.old`)
  }

  async function invite(advice: string, node = lost) {
    await kept.ready(PATIENCE.timeout)
    const invitation = commandIn(await follow(advice, 'cluster invite'), 'cluster join')
    const joined = await aether([...invitation, '--config', node.config])
    expect(joined.exitCode, joined.stderr).toBe(0)
    await start(node)
  }

  async function expectHealthy(voters: number) {
    await untilStatus(admin, { ...FULL, quorum: `${voters} of ${voters}` })
    expect(await admin.digest(jarPath('release'))).toBe(sha256(RELEASE))
  }

  const steps = { follow, statusWith, recover, moveAside, invite, expectHealthy }
  return { cluster, directory, nodes, kept, lost, admin, ...steps }
}

const damageIdentity = (data) => writeFileSync(join(data, 'consensus/identity'), 'damaged')
const unmount = (data) => renameSync(data, `${data}.unmounted`)

/** Restarts the node with the fault, and returns the error with which it exits. */
async function startError(node, fault) {
  await node.kill()
  await killRunner(node.data)
  fault(node.data)
  node.launch()
  expect((await node.ends()).code).not.toBe(0)
  const log = node.logTail(10_000)
  return log.slice(log.lastIndexOf('\naether: '))
}

/** Returns the advice on a wrong directory, which has the same commands as that on a damaged one. */
async function adviceOnDisk({ lost, follow }, commands: readonly string[]) {
  const onDamage = await startError(lost, damageIdentity)
  await follow(onDamage, 'stop', { '<directory>': lost.data })
  const advice = await startError(lost, unmount)
  for (const command of ['cluster remove', ...commands]) {
    expect(commandIn(onDamage, command)).toEqual(commandIn(advice, command))
  }
  return advice
}

test('one of two nodes has a wrong or damaged disk: recover, stop, invite, join', async () => {
  const started = await startCluster(2)
  const { admin, recover, moveAside, invite, expectHealthy } = started
  const advice = await adviceOnDisk(started, ['cluster recover', 'cluster invite'])
  const { stderr } = await admin.run(...commandIn(advice, 'cluster remove'))
  expect(stderr).toContain('aether cluster recover')
  expect(stderr).not.toMatch(/--force|cluster drain/)
  await recover(advice)
  await moveAside(advice)
  await invite(advice)
  await expectHealthy(2)
})

test('one of three nodes has a wrong or damaged disk: remove, stop, add', async () => {
  const started = await startCluster(3)
  const { cluster, lost, follow, statusWith, moveAside, expectHealthy } = started
  const advice = await adviceOnDisk(started, ['cluster add'])
  await follow(advice, 'cluster remove')
  await moveAside(advice)
  cluster.declare(lost.id, ['n1', lost.id], { join: true })
  await lost.start()
  const waiting = await statusWith('aether cluster add')
  expect(commandIn(waiting, 'cluster add')).toEqual(commandIn(advice, 'cluster add'))
  await follow(advice, 'cluster add')
  await expectHealthy(3)
})

test('the only member has a damaged disk: stop, salvage', async () => {
  const { directory, lost, follow, expectHealthy } = await startCluster(1)
  await lost.kill()
  writeFileSync(join(lost.data, 'engine/CURRENT'), 'damaged')
  lost.launch()
  await lost.ends()
  const advice = lost.logTail(10_000)
  const copy = join(directory, 'salvaged')
  await follow(advice, 'stop')
  await follow(advice, 'salvage', { '<new directory>': copy, '<file>': lost.config })
  renameSync(lost.data, `${lost.data}.old`)
  renameSync(copy, lost.data)
  await start(lost)
  await expectHealthy(1)
})

test('a removal of the only member fails: invite, join; and one without a quorum: recover', async () => {
  const { cluster, admin, invite, recover, expectHealthy } = await startCluster(1)
  const { stderr } = await admin.run('cluster', 'remove', 'n1')
  await invite(stderr, await cluster.prepareJoiner('n2'))
  await expectHealthy(2)

  await cluster.node('n2').kill()
  await untilStatus(admin, { hasQuorum: false })
  await recover((await admin.run('cluster', 'remove', 'n2')).stderr)
  await expectHealthy(1)
})

test('a node is down: start, drain, stop, invite, join; and when it is lost: remove', async () => {
  const { lost, admin, follow, statusWith, moveAside, invite, expectHealthy } =
    await startCluster(3)
  await lost.kill()
  const advice = await statusWith('cluster drain')
  await start(lost)
  await Promise.all([follow(advice, 'cluster drain'), lost.ends()])
  await moveAside(lost.logTail())
  await invite(lost.logTail())
  await expectHealthy(3)

  await lost.kill()
  await follow(await statusWith('cluster remove'), 'cluster remove')
  await untilStatus(admin, { quorum: '2 of 2' })
  expect(await admin.digest(jarPath('release'))).toBe(sha256(RELEASE))
})

test('three of four nodes are permanently lost: recover, accept-loss', async () => {
  const { nodes, admin, follow, statusWith, recover } = await startCluster(4)
  await Promise.all(nodes.slice(1).map((node) => node.kill()))
  await recover(await statusWith('cluster recover'))
  const accepted = await follow(await statusWith('cluster accept-loss'), 'cluster accept-loss')
  expect(accepted).not.toContain('LOST')
  await admin.deploy(jarPath('later'), RELEASE)
})
