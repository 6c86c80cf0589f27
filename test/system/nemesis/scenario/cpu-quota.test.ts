/** Real nodes under a CPU quota. */
import { spawn } from 'node:child_process'
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import manifest from '../../../../package.json' with { type: 'json' }
import { STALLED_MESSAGE } from '../../../../src/cluster/membership/liveness.driver.ts'
import { aether } from '../../../cli/fixture.ts'
import { ClusterFixture, sendRequest } from '../../../support/fixture/cluster.ts'
import { CpuQuota, missingCpuQuota } from '../../../support/fixture/cpu-quota.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../../support/fixture/released.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { SteadyBuilds } from '../steady-builds.ts'

const ROOT = join(import.meta.dirname, '../../../..')
const CURRENT = join(ROOT, 'bin/aether.mjs')
const NODES = ['n1', 'n2', 'n3']
const READY_MS = 120_000
const STORED_FILES = 100
const STARVED_MS = 30_000
const ORDINARY_LOAD = { readsPerSecond: 20, deploysPerSecond: 4 }

/** More than three nodes with a tenth of a core can handle without stalls. */
const HEAVY_LOAD = { readsPerSecond: 50, deploysPerSecond: 15 }

const LONG = { timeout: 1_200_000 }

/** The minimum that the manual states and the chart requests. */
const MINIMUM_CORES = 0.25

/** The default off loopback. Without it, a node closes while the balancer still sends requests. */
const STOP_DELAY = 'stop_delay_seconds = 7'

const missing = missingCpuQuota()
if (missing !== undefined) console.log(`skipped: ${missing}, so no node runs under a CPU quota`)

test('the chart requests the minimum CPU', () => {
  const values = readFileSync(join(ROOT, 'deploy/helm/values.yaml'), 'utf8')
  expect(values).toContain(`requests: { cpu: ${MINIMUM_CORES * 1_000}m,`)
})

describe.skipIf(missing !== undefined)('under a CPU quota', () => {
  test('nodes with a tenth of a core fail no read, and name their stalls', LONG, async () => {
    const { cluster, nodes, limitTo, run } = await startCluster(CURRENT)
    const builds = new SteadyBuilds(
      nodes.map(({ origin }) => origin),
      cluster.credentials,
    )
    await builds.store(STORED_FILES)
    limitTo(0.1)
    builds.start(HEAVY_LOAD)
    await sleep(STARVED_MS)
    for (const running of [...nodes, ...nodes]) await stallAllBut(running, nodes)
    const status = await run(nodes[0].origin, 'cluster status')
    await builds.stop()
    console.log(
      `reads: ${builds.reads}; deploys: ${builds.deploys}; ${builds.repeated} repeated\n${status.stdout}`,
    )
    expect(builds.reads.failures).toEqual([])
    for (const node of nodes) {
      expect(status.stdout).toContain(`cpu: ${node.id} `)
      expect(node.logTail(Infinity)).toContain(STALLED_MESSAGE)
      expect(node.logTail(Infinity)).not.toContain('MTU')
    }
  })

  test(`an upgrade from ${PREVIOUS_RELEASE} at the minimum fails no request`, LONG, async () => {
    const root = unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory())
    const released = join(root, 'bin/aether.mjs')
    const { cluster, nodes, limitTo, install, run } = await startCluster(released)
    const balancer = await startBalancer(nodes)
    const builds = new SteadyBuilds([balancer], cluster.credentials)
    await builds.store(STORED_FILES)
    limitTo(MINIMUM_CORES)
    builds.start(ORDINARY_LOAD)
    onTestFinished(() => builds.stop())
    install(CURRENT)
    const restart = await run(balancer, 'cluster rolling-restart')
    console.log(restart.stdout)
    expect(restart).toMatchObject({ exitCode: 0 })
    const upgrade = await run(balancer, 'infra upgrade')
    await builds.stop()
    console.log(
      `${upgrade.stdout}\nreads: ${builds.reads}; deploys: ${builds.deploys}; ${builds.repeated} repeated`,
    )
    expect(upgrade).toMatchObject({ exitCode: 0 })
    for (const id of NODES) expect(restart.stdout).toContain(`${id} runs ${manifest.version}`)
    expect([...builds.reads.failures, ...builds.deploys.failures]).toEqual([])
  })
})

/** Stops nodes for three seconds, as other guests of a busy hypervisor do. */
async function stallAllBut(running, nodes): Promise<void> {
  const stalled = nodes.filter((node) => node !== running)
  for (const node of stalled) node.pause()
  await sleep(3_000)
  for (const node of stalled) node.resume()
  await sleep(5_000)
}

async function startCluster(program: string) {
  const directory = temporaryDirectory()
  const link = join(directory, 'aether.mjs')
  const install = (target: string) => {
    rmSync(link, { force: true })
    symlinkSync(target, link)
  }
  install(program)
  const cluster = await ClusterFixture.found(NODES, { directory, launcher: () => link })
  const nodes = NODES.map((id) => cluster.node(id))
  for (const node of nodes) {
    writeFileSync(node.config, `${STOP_DELAY}\n${readFileSync(node.config, 'utf8')}`)
    node.launch()
  }
  const quotas = nodes.map(({ pid }) => new CpuQuota(pid))
  onTestFinished(async () => {
    await cluster.close()
    for (const quota of quotas) quota.remove()
  })
  await Promise.all(nodes.map((node) => node.ready(READY_MS)))
  await cluster.authorize()
  const limitTo = (cores: number) => {
    for (const quota of quotas) quota.limitTo(cores)
  }
  const token = cluster.credentials.Authorization.replace('Bearer ', '')
  const run = (server: string, command: string) =>
    aether(command.split(' '), { env: { AETHER_SERVER: server, AETHER_TOKEN: token } })
  return { cluster, nodes, limitTo, install, run }
}

/** Starts HAProxy with the manual's settings for the repository, without TLS. Returns its origin. */
async function startBalancer(nodes): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`
  const manual = readFileSync(join(ROOT, 'docs/operate/install.md'), 'utf8')
  const [settings] = /^defaults\n.*?^listen repository\n.*?(?=^ +server )/ms.exec(manual)
  const lines = [
    settings
      .replace(/bind .*/, `bind ${address}`)
      .replace(/.*X-Forwarded-Proto.*\n/, '')
      .replace(/ ssl verify required ca-file \S+/, ''),
    ...nodes.map(({ id, host, httpPort }) => `    server ${id} ${host}:${httpPort}\n`),
  ]
  const file = join(temporaryDirectory(), 'haproxy.cfg')
  writeFileSync(file, `global\n    maxconn 1000\n${lines.join('')}`)
  const haproxy = spawn('haproxy', ['-db', '-f', file], { stdio: 'ignore' })
  onTestFinished(() => void haproxy.kill())
  const origin = `http://${address}`
  await expect.poll(async () => (await sendRequest(`${origin}/health/ready`)).status).toBe(200)
  return origin
}
