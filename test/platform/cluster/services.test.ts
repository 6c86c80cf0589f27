/** Versions of services on three nodes: taken one node after the other, taken back where they fail, and kept through every end. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import type { Service } from '../../../src/api-types/services.ts'
import { NO_QUORUM } from '../../../src/node/bring-up.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()
beforeAll(() => until(async () => (await services()).length === 2))

async function services(at = 'n1'): Promise<readonly Service[]> {
  const { stdout } = await site.run(['infra', 'list', '--json'], { at })
  return JSON.parse(stdout).services ?? []
}

async function repository(at = 'n1'): Promise<Service> {
  const found = (await services(at)).find(({ name }) => name === 'artifact-repo')
  if (found === undefined) throw new Error('there is no artifact-repo')
  return found
}

/** Tells its version at /which/. `trap` ends the node the first time that a start gets there. */
const TELLING = (version: string, trap = '') => `{
  const { existsSync, writeFileSync } = process.getBuiltinModule('fs')
  const mark = '${site.directory}/ended-${version}'
  const reach = (moment) => {
    if (moment !== '${trap}' || existsSync(mark)) return
    writeFileSync(mark, '')
    process.kill(process.pid, 'SIGKILL')
  }
  reach('loaded')
  const { start } = slice
  slice.start = async (context) => {
    reach('started')
    await start(context)
    context.http.mount('/which/', ({ response }) => void response.end('${version}'))
    reach('active')
    setImmediate(() => reach('noted'))
  }
}`

/** Delays each write of the node's version history, as a slow disk does. */
const SLOW_DISK = `{
  const fs = process.getBuiltinModule('fs/promises')
  const { rename } = fs
  fs.rename = async (from, to) => {
    if (String(to).endsWith('artifact-repo.json')) await new Promise((go) => setTimeout(go, 2_000))
    return rename(from, to)
  }
  process.getBuiltinModule('module').syncBuiltinESMExports()
}`

async function deploy(version: string, code: string): Promise<void> {
  const jar = await writeServiceJar(site.directory, 'artifact-repo', version, code)
  expect(await site.run(['deploy', jar])).toMatchObject({ exitCode: 0 })
}

/** The version of artifact-repo that each node runs, or nothing for the one that came with the program. */
function running(): Promise<readonly string[]> {
  const headers = site.arena.cluster.credentials
  return Promise.all(
    NODES.map(async (id) => {
      const answer = await sendRequest(`${site.arena.node(id).origin}/which/`, { headers })
      return answer.status === 200 ? answer.body : ''
    }),
  )
}

const ask = (method: string, path: string, body: object) =>
  sendRequest(`${site.arena.node('n2').origin}/api/v1/${path}`, {
    method,
    headers: { ...site.arena.cluster.credentials, 'Content-Type': 'application/json' },
    body: JSON.stringify(body),
    timeoutMs: 60_000,
  })

/** Has n1 restart into `version`, and waits until that has killed it at the moment `trap`. */
async function killWhileUpgrading(version: string, trap: string, code = ''): Promise<void> {
  await deploy(version, TELLING(version, trap) + code)
  expect(await ask('PUT', 'services/artifact-repo', { version })).toMatchObject({ status: 202 })
  const node = site.arena.node('n1')
  void node.ends()
  // It is refused until the cluster has noticed that the restart before it has ended.
  await until(async () => (await ask('POST', 'cluster/restart', { node: 'n1' })).status === 202)
  await until(() => !node.isRunning)
}

// A cluster never returns to the services that it began with, so the versions rise from test to test.
describe('a new version of the repository', { shuffle: false }, () => {
  test('is refused with those that there are, if nobody has deployed it', async () => {
    const { exitCode, stderr } = await site.run(['infra', 'upgrade', 'artifact-repo', '9.9.9'])
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/artifact-repo 9\.9\.9\b.* \d+\.\d+\.\d+/)
  })

  test('stops at the first node and is taken back there, if it does not start', async () => {
    await deploy('1.1.0', "slice.start = async () => { throw new Error('its store is closed') }")
    const { exitCode, stderr } = await site.run(['cluster', 'rolling-restart'], { at: 'n2' })
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/1\.1\.0.*n1.*its store is closed/)
    expect(stderr).toContain('aether infra upgrade artifact-repo')
    expect(await running()).toEqual(['', '', ''])
    const { failure, deployed } = await repository()
    expect([failure?.node, deployed]).toEqual(['n1', undefined])
  })

  test.each([
    ['loaded', '1.2.0'],
    ['started', '1.3.0'],
    ['active', '1.4.0'],
    ['noted', '1.5.0'],
  ])('is kept by a node that is killed while it is being %s', async (trap, version) => {
    await killWhileUpgrading(version, trap)
    await site.arena.start(['n1'])
    expect(await running()).toEqual([version, '', ''])
  })

  test('is kept by a node that is killed when it is ready', async () => {
    await killWhileUpgrading('1.6.0', 'noted', SLOW_DISK)
    await site.arena.start(['n1'])
    for (const id of ['n1', 'n2']) await site.arena.node(id).kill()
    await site.arena.start()
    expect(await running()).toEqual(['1.6.0', '', ''])
  })

  test('reaches all nodes in a rolling restart, also after a change that was left', async () => {
    await deploy('2.0.0', TELLING('2.0.0'))
    const { exitCode, stdout, stderr } = await site.run(['cluster', 'rolling-restart'])
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toContain('→ 2.0.0')
    await until(async () => (await repository()).version === '2.0.0')
    expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0'])
  })

  test('is taken by a node that has served another version without a quorum', async () => {
    for (const id of NODES) await site.arena.node(id).kill()
    const survivor = site.arena.node('n3')
    rmSync(join(survivor.data, 'slices/artifact-repo.json'))
    survivor.serveIsolated()
    await survivor.start()
    await until(() => survivor.logTail().includes(NO_QUORUM))
    await site.arena.start()
    expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0'])
  })

  test('outlives a power loss of the whole cluster, and the disk of one node', async () => {
    await Promise.all(NODES.map((id) => site.arena.node(id).kill()))
    await site.arena.start()
    expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0'])
    const { arena } = site
    await arena.node('n3').stop()
    await arena.remove('n3', 'n1')
    await arena.cluster.empty('n3')
    await arena.node('n3').start()
    await arena.admit('n3', 'n1')
    await arena.start()
    expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0'])
  })
})
