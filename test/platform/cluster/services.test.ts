/** Versions of services on three nodes: taken one node after the other, taken back where they fail, and kept through every end. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import type { Service } from '../../../src/api-types/services.ts'
import { NO_QUORUM } from '../../../src/node/bring-up.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { NODES, Site, until } from './site.ts'

let site: Site

// A cluster never returns to the services that it began with, so each test has its own.
beforeEach(async ({ onTestFinished }) => {
  const own = await Site.open()
  onTestFinished(() => own.close())
  site = own
  await until(async () => (await services()).length === 2)
})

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

test('a version that nobody has deployed is refused with those that there are', async () => {
  const { exitCode, stderr } = await site.run(['infra', 'upgrade', 'artifact-repo', '9.9.9'])
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/artifact-repo 9\.9\.9\b.* \d+\.\d+\.\d+/)
})

test('a version that does not start stops at the first node, and is taken back there', async () => {
  await deploy('1.1.0', "slice.start = async () => { throw new Error('its store is closed') }")
  const { exitCode, stderr } = await site.run(['cluster', 'rolling-restart'], { at: 'n2' })
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/1\.1\.0.*n1.*its store is closed/)
  expect(stderr).toContain('aether infra upgrade artifact-repo')
  expect(await running()).toEqual(['', '', ''])
  const { failure, deployed } = await repository()
  expect([failure?.node, deployed]).toEqual(['n1', undefined])
})

/** Has n1 restart into a new version, and waits until that has killed it at the moment `trap`. */
async function killWhileUpgrading(trap: string, code = ''): Promise<void> {
  const version = '1.2.0'
  await deploy(version, TELLING(version, trap) + code)
  expect(await ask('PUT', 'services/artifact-repo', { version })).toMatchObject({ status: 202 })
  const node = site.arena.node('n1')
  void node.ends()
  expect(await ask('POST', 'cluster/restart', { node: 'n1' })).toMatchObject({ status: 202 })
  await until(() => !node.isRunning)
}

test.each(['loaded', 'started', 'active', 'noted'])(
  'a node that is killed when its next version is being %s goes on with it',
  async (trap) => {
    await killWhileUpgrading(trap)
    await site.arena.start(['n1'])
    expect(await running()).toEqual(['1.2.0', '', ''])
  },
)

test('a node that is killed when it is ready keeps its new version', async () => {
  await killWhileUpgrading('noted', SLOW_DISK)
  await site.arena.start(['n1'])
  for (const id of ['n1', 'n2']) await site.arena.node(id).kill()
  await site.arena.start()
  expect(await running()).toEqual(['1.2.0', '', ''])
})

/** Resolves with what the rolling restart has printed. */
async function upgrade(version: string): Promise<string> {
  await deploy(version, TELLING(version))
  const { exitCode, stdout, stderr } = await site.run(['cluster', 'rolling-restart'])
  expect(exitCode, stderr).toBe(0)
  await until(async () => (await repository()).version === version)
  return stdout
}

test('a deploy and a rolling restart upgrade all nodes, also after a change that was left', async () => {
  await killWhileUpgrading('noted')
  await site.arena.start(['n1'])
  expect(await upgrade('2.0.0')).toContain('→ 2.0.0')
  expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0'])
})

test('a node that has served another version without a quorum takes that of the cluster', async () => {
  await upgrade('2.0.0')
  for (const id of NODES) await site.arena.node(id).kill()
  const survivor = site.arena.node('n3')
  rmSync(join(survivor.data, 'slices/artifact-repo.json'))
  survivor.serveIsolated()
  await survivor.start()
  await until(() => survivor.logTail().includes(NO_QUORUM))
  await site.arena.start()
  expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0'])
})

test('the whole cluster is switched off and on, and one node comes back with an empty disk', async () => {
  await upgrade('2.0.0')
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
