/** The backup of applications' data on three nodes, under load. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { NOTEBOOK } from '../../backup/notebook.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { NODES, Site, until } from './site.ts'
import { Traffic } from './traffic.ts'

const BLUEPRINT = `requires = ["caching", "http-routing"]
[slices."com.acme:notebook:1"]
data = true
instances = 2
[routing]
"/notes" = "notebook"
[caches.1]
engine = "persistent"`

async function open(): Promise<Site> {
  const site = await Site.open()
  onTestFinished(() => site.close())
  return site
}

async function succeed(site: Site, ...args: string[]) {
  const { exitCode, stdout, stderr } = await site.run([...args, '--json'])
  expect(exitCode, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

/** Returns the notes of both instances, and those in the cache. */
async function notesOf(site: Site) {
  const byDirectory = new Map()
  await until(async () => {
    const { status, body } = await sendRequest(`${site.router(NODES[byDirectory.size])}/notes`)
    const more = await Promise.all(NODES.map((id) => sendRequest(`${site.router(id)}/notes`)))
    for (const answer of [{ status, body }, ...more].filter((it) => it.status === 200)) {
      byDirectory.set(JSON.parse(answer.body).directory, JSON.parse(answer.body))
    }
    return byDirectory.size === 2
  })
  const [first, second] = byDirectory.values()
  expect([first.integrity, second.integrity]).toEqual(['ok', 'ok'])
  return { rows: new Set([...first.rows, ...second.rows]), cached: new Set(first.cached) }
}

test('an application loses no request in a backup, and is restored with all it had confirmed', async () => {
  const source = await open()
  const backup = [join(source.directory, 'backups'), '--key', join(source.directory, 'backup.key')]
  await succeed(source, 'infra', 'install', 'caching')
  await source.store('notebook', '1', NOTEBOOK)
  expect(await source.apply('shop', BLUEPRINT)).toMatchObject({ exitCode: 0 })
  await source.routed('/notes')
  const traffic = new Traffic(
    NODES.map((id) => `${source.router(id)}/notes`),
    'POST',
  )
  let confirmed: string[] = []
  for (let round = 0; round < 3; round++) {
    await traffic.more(200)
    confirmed = [...traffic.answers.keys()]
    expect(await succeed(source, 'backup', 'create', ...backup)).toMatchObject({ excluded: [] })
  }
  expect(await traffic.end()).toEqual([])
  for (const id of NODES) await source.switchOff(id)

  const target = await open()
  await succeed(target, 'backup', 'restore', '--take-over', ...backup)
  const instances = await target.healthy('shop')
  expect(new Set(instances.map(({ node }) => node)).size).toBe(2)
  await target.routed('/notes')
  const { rows, cached } = await notesOf(target)
  expect(confirmed.filter((id) => !rows.has(id) || !cached.has(id))).toEqual([])

  // The copies are not loaded again, and a node that is down costs only its recent changes.
  const { body: later } = await sendRequest(`${target.router('n1')}/notes`, { method: 'POST' })
  for (const id of NODES) await target.arena.node(id).stop()
  await target.restore()
  await target.routed('/notes')
  expect((await notesOf(target)).cached).toEqual(new Set([...cached, later]))
  const { id, node } = instances.find((it) => it.node !== 'n1')
  await target.switchOff(node)
  await target.arena.until('n1', ({ members }) => members.some(({ state }) => state === 'down'))
  const { excluded } = await succeed(target, 'backup', 'create', ...backup)
  expect(excluded.join()).toMatch(new RegExp(`${id} .*${node}: ${node} `))
})
