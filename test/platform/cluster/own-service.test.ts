/**
 * Services that Aether knows nothing of, on three nodes, built and installed as their authors do.
 */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { readSources } from '../../system/house/source.ts'
import { NODES, Site, until } from './site.ts'

const ROOT = join(import.meta.dirname, '../../..')
const EXAMPLE = join(ROOT, 'examples/feature-flags')
const PAGE = readFileSync(join(EXAMPLE, 'README.md'), 'utf8')

const site = new Site()
const flagPorts = new Map<string, number>()
const counterPorts = new Map<string, number>()

beforeAll(async () => {
  await site.start(NODES, undefined, async (id) => {
    flagPorts.set(id, await freePort())
    counterPorts.set(id, await freePort())
    const counter = `[services.counter]\nport = ${counterPorts.get(id)}\n`
    return `${counter}[services.feature-flags]\nmax_flags = 2\nport = ${flagPorts.get(id)}\n`
  })
  for (const path of ['lib', 'node_modules', 'tsconfig.json']) {
    symlinkSync(join(ROOT, path), join(site.directory, path))
  }
})
beforeEach(() => site.restore())
afterAll(() => site.close())

/** Resolves with the output of a command that has to succeed. */
async function succeed(on: Site, command: string, options = {}): Promise<string> {
  const { exitCode, stdout, stderr } = await on.run(command.split(' ').slice(1), options)
  expect([exitCode, stdout + stderr]).toEqual([0, expect.any(String)])
  return stdout
}

async function admin(on: Site, call: string, at = 'n1') {
  return JSON.parse(await succeed(on, `aether admin ${call} --json`, { at }))
}

/** Resolves when the node serves this admin method again, which is after it reports ready. */
async function restart(id: string, end: 'stop' | 'kill', call: string): Promise<void> {
  await site.arena.node(id)[end]()
  await site.restore()
  await until(
    async () => (await site.run(['admin', ...call.split(' ')], { at: id })).exitCode === 0,
  )
}

test('the example of feature flags works as its page says', async () => {
  const cwd = join(site.directory, 'examples/feature-flags')
  cpSync(EXAMPLE, cwd, { recursive: true })
  const blueprint = readFileSync(join(cwd, 'store.toml'), 'utf8')
  writeFileSync(join(cwd, 'store.toml'), blueprint.replace('\n', '\nmin_healthy_time = 0\n'))
  const follow = (command: string, at = 'n1') => {
    expect(PAGE).toContain(command)
    return succeed(site, command, { cwd, at })
  }
  const prices = async (id: string) => (await sendRequest(`${site.router(id)}/store/`)).body
  expect(readSources('src').filter(({ text }) => /feature-flags|FLAGS_URL/.test(text))).toEqual([])

  await follow('aether slice build')
  await follow('aether infra install feature-flags-1.0.0.jar')
  await follow('aether deploy storefront-1.0.0.jar')
  await follow('aether blueprint apply store.toml')
  await site.routed('/store/')
  expect(await prices('n1')).toBe('regular prices\n')

  // Its data is on all nodes, and outlives the node that has written it.
  await follow('aether admin feature-flags set blueprint=store flag=sale on=true', 'n2')
  await restart('n2', 'kill', 'feature-flags list blueprint=store')
  for (const id of NODES) await expect.poll(() => prices(id)).toBe('everything at half price\n')
  expect(await follow('aether admin feature-flags list blueprint=store', 'n2')).toMatch(/sale/)
  expect(await succeed(site, 'aether audit')).toMatch(/admin +.*set +flag sale of store/)

  // Its setting counts, its port asks for a token, and its methods for an administrator.
  await admin(site, 'feature-flags set blueprint=store flag=second on=false', 'n3')
  const third = await site.run('admin feature-flags set blueprint=store flag=c on=true'.split(' '))
  expect([third.exitCode, third.stderr]).toEqual([1, expect.stringContaining('at most 2 flags')])
  expect((await sendRequest(`http://127.0.0.1:${flagPorts.get('n3')}/`)).status).toBe(401)
  const list = `${site.arena.node('n1').origin}/api/v1/services/feature-flags/list?blueprint=store`
  expect((await sendRequest(list)).status).toBe(401)

  // Another blueprint keeps the service running, so that it can be asked.
  await site.apply(
    'other',
    'requires = ["feature-flags"]\n[slices]\n"com.acme:storefront:1.0.0" = 1',
  )
  await follow('aether blueprint delete store --data')
  await expect.poll(() => admin(site, 'feature-flags list blueprint=store')).toEqual({ flags: {} })
})

test('a service keeps its data through restarts of its node, and in a backup', async () => {
  const cwd = join(site.directory, 'projects/ledger')
  mkdirSync(cwd, { recursive: true })
  const manifest = { name: 'ledger', version: '1.0.0', aether: { group: 'dev.aether.infra' } }
  writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest))
  cpSync(join(import.meta.dirname, 'ledger-service.ts'), join(cwd, 'slice.ts'))
  await succeed(site, 'aether slice build', { cwd })
  await succeed(site, 'aether infra install ledger-1.0.0.jar', { cwd })
  await site.store('idle', '1.0', 'export const fetch = () => new Response()')
  const applied = await site.apply(
    'books',
    'requires = ["ledger"]\n[slices]\n"com.acme:idle:1.0" = 1',
  )
  expect(applied).toMatchObject({ exitCode: 0 })

  const { pid } = await admin(site, 'ledger begin', 'n2')
  for (const end of ['stop', 'kill'] as const) {
    const before = await admin(site, 'ledger progress', 'n2')
    await restart('n2', end, 'ledger progress')
    await until(async () => (await admin(site, 'ledger progress', 'n2')).count > before.count + 3)
  }
  const { count, watched, ...ended } = await admin(site, 'ledger end', 'n2')
  expect(ended).toEqual({ pid })
  expect(watched).toEqual(Array.from({ length: count }, (_, index) => index + 1))
  const kept = { entries: count, count, blobBytes: 5_000_000 }
  expect(await admin(site, 'ledger check', 'n3')).toEqual(kept)
  const { body } = await sendRequest(`${site.arena.node('n2').origin}/metrics`, {
    headers: site.arena.cluster.credentials,
  })
  expect(body).toContain(
    `aether_service_load{service="ledger",blueprint="books",figure="entries"} ${count}`,
  )

  const backup = `${join(site.directory, 'backup')} --key ${join(site.directory, 'backup.key')}`
  await succeed(site, `aether backup create ${backup}`)
  const restored = await Site.open(['n1'])
  onTestFinished(() => restored.close())
  await succeed(restored, `aether backup restore ${backup} --take-over`)
  await restored.healthy('books')
  expect(await admin(restored, 'ledger check')).toEqual(kept)
})

test('a service made of the kit takes each key to the process that holds it', async () => {
  const cwd = join(site.directory, 'projects/counter')
  mkdirSync(cwd, { recursive: true })
  const manifest = { name: 'counter', version: '1.0.0', aether: { group: 'dev.aether.infra' } }
  writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest))
  const descriptor = `placement = true
    links.effect = "counters that the other node holds fail"
    subscribe = ["tls"]
    settings.port.type = "port"
    listeners.api = { port_setting = "port", port_offset = 13000 }`
  writeFileSync(join(cwd, 'service.toml'), descriptor)
  cpSync(join(import.meta.dirname, 'counter-service.ts'), join(cwd, 'slice.ts'))
  await succeed(site, 'aether slice build', { cwd })
  await succeed(site, 'aether infra install counter-1.0.0.jar', { cwd })
  const applied = await site.apply('tally', 'requires = ["counter"]\n[slices]')
  expect(applied).toMatchObject({ exitCode: 0 })

  let keys = 0
  /** The node that has counted a new key once for each of `nodes`; undefined if none has. */
  const ownerOfNextKey = async (nodes: readonly string[]) => {
    const key = `key-${keys++}`
    const answers: string[] = []
    for (const id of nodes) {
      const url = `http://127.0.0.1:${counterPorts.get(id)}/${key}`
      answers.push(`${(await sendRequest(url).catch(() => undefined))?.body}`)
    }
    const [owner] = answers[0].split(' ')
    return answers.every((answer, at) => answer === `${owner} ${at + 1}`) ? owner : undefined
  }
  const owners = new Set<string | undefined>()
  await until(async () => {
    owners.add(await ownerOfNextKey(NODES))
    return NODES.every((id) => owners.has(id))
  })
  for (let round = 0; round < 20; round++) expect(NODES).toContain(await ownerOfNextKey(NODES))

  await site.switchOff('n3')
  await until(async () => {
    const later = await Promise.all(Array.from({ length: 30 }, () => ownerOfNextKey(['n1', 'n2'])))
    return later.every((owner) => owner === 'n1' || owner === 'n2')
  })
})
