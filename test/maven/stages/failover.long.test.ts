/** @module-tag full-size */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Admin, startNode, through } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { chainOf, directoryOf, filesOf, pathOf, uploadsOf, versionsIn } from './release.ts'

/** Enough for each step of publishing to last some polls. */
const MODULES = 40
const TAKEOVER = { timeout: 90_000, interval: 200 }

const home = temporaryDirectory()
let cluster: ClusterFixture
let admins: Admin[]

beforeAll(async () => {
  cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory: temporaryDirectory() })
  for (const node of cluster.nodes.values()) node.launch()
  await Promise.all(cluster.running().map((node) => node.ready()))
  await cluster.authorize()
  const token = cluster.credentials.Authorization.replace('Bearer ', '')
  admins = cluster.running().map(({ origin }) => new Admin(origin, token, home))
  // Stages work once every node has announced its release.
  while ((await admins[0].run('stage', 'open')).exitCode !== 0) await sleep(200)
}, 120_000)

afterAll(() => cluster.close())

/** Every tenth jar is too large to be stored with its record. */
const jarOf = (name) => name.padEnd(/0:[^:]*$/.test(name) ? 70_000 : 100)

async function staged(admin, projects) {
  const { id, path } = await admin.json('stage', 'open')
  const upload = async ([name, project]) => {
    for (const [file, body] of uploadsOf({ [name]: project }, jarOf))
      expect((await get(admin, `${path}/${file}`, 'PUT', body)).status).toBeLessThan(300)
  }
  await Promise.all(Object.entries(projects).map(upload))
  return id
}

/** Like Maven, it repeats a request that gets 503. */
async function get(admin, path, method = 'GET', body?) {
  for (;;) {
    const answer = await admin.send(method, path, body)
    const text = await answer.text()
    if (answer.status !== 503) return { status: answer.status, text }
    await sleep(100)
  }
}

const isServed = async (admin, path) =>
  (await get(admin, `/repository/public/${path}`)).status === 200

const listed = async (admin, name) =>
  versionsIn((await get(admin, `/repository/public/${directoryOf(name)}/maven-metadata.xml`)).text)

/** How much of a release is served and listed: `whole`, `absent` or `partial`. */
async function stateOf(admin, projects) {
  const found = await Promise.all([
    ...filesOf(projects).map(([path]) => isServed(admin, path)),
    ...Object.keys(projects).map(async (it) =>
      (await listed(admin, it)).includes(it.split(':')[2]),
    ),
  ])
  if (found.every(Boolean)) return 'whole'
  return found.some(Boolean) ? 'partial' : 'absent'
}

/** Resolves the newest version of a module in the middle of the chain, over and over. */
function startConsumer(nodes) {
  const failures = []
  let [isRunning, rounds] = [true, 0]
  const resolve = async (admin) => {
    let lowest = '0'
    for (const at of [2, 1, 0]) {
      const version = (await listed(admin, `com.acme:m${at}`)).findLast((it) => it >= lowest)
      if (version === undefined) return failures.push(`m${at} has no version from ${lowest} on`)
      lowest = version
      const needed = [`m${at}`, `m${MODULES - 1}`].map((it) =>
        pathOf(`com.acme:${it}:${version}`, 'jar'),
      )
      for (const path of [...needed, pathOf(`com.acme:parent:${version}`, 'pom')])
        if (!(await isServed(admin, path))) failures.push(`${path} is missing`)
    }
  }
  const running = (async () => {
    while (isRunning) await resolve(nodes[rounds++ % nodes.length]).then(() => sleep(10))
  })()
  return async () => {
    isRunning = false
    await running
    return failures
  }
}

test('a release ends whole or absent if its node is killed, and a range never fails', async () => {
  const [victim, ...others] = admins
  const [watcher] = others
  await victim.json('stage', 'publish', await staged(victim, chainOf('com.acme', '1.0', MODULES)))
  const steps = {
    '1.1': async (_, id) => (await watcher.text('/api/v1/stages')).includes(`"publishing"`) && id,
    '1.2': (parent) => isServed(watcher, pathOf(parent, 'pom')),
    '1.3': async (parent) => (await listed(watcher, parent)).includes('1.3'),
  }
  const stopConsumer = startConsumer(others)
  for (const [version, hasBegun] of Object.entries(steps)) {
    const projects = chainOf('com.acme', version, MODULES)
    const id = await staged(watcher, projects)
    let isAnswered = false
    const publishing = victim.send('POST', `/api/v1/stages/${id}/publish`).then(
      () => (isAnswered = true),
      () => undefined,
    )
    while (!isAnswered && !(await hasBegun(Object.keys(projects)[0], id)));
    await cluster.node('n1').kill()
    await publishing
    const stateOfStage = async () =>
      JSON.parse((await get(watcher, `/api/v1/stages/${id}`)).text).state
    await expect.poll(stateOfStage, TAKEOVER).not.toBe('publishing')
    const isPublished = (await stateOfStage()) === 'published'
    expect(isPublished || version === '1.1').toBe(true)
    expect(await stateOf(others[1], projects)).toBe(isPublished ? 'whole' : 'absent')
    await watcher.json('stage', 'publish', id)
    await cluster.node('n1').start()
    await cluster.node('n1').ready()
    expect(await stateOf(victim, projects)).toBe('whole')
  }
  expect(await stopConsumer()).toEqual([])
}, 400_000)

test('a release appears whole if its client goes away while it is published', async () => {
  const [admin, watcher] = admins
  const projects = chainOf('com.gone', '1.0', MODULES)
  const id = await staged(admin, projects)
  const client = new AbortController()
  const publishing = fetch(`${admin.url}/api/v1/stages/${id}/publish`, {
    method: 'POST',
    headers: cluster.credentials,
    signal: client.signal,
  })
  const stateOfStage = async () => (await watcher.json('stage', 'list', '--all')).stages[0].state
  while ((await stateOfStage()) === 'open');
  client.abort()
  await expect(publishing).rejects.toThrow('aborted')
  await expect.poll(stateOfStage, TAKEOVER).toBe('published')
  expect(await stateOf(watcher, projects)).toBe('whole')
}, 200_000)

test('a backup that has a part of a release restores without it, and drops open stages', async () => {
  const source = await startNode(home)
  const [before, during] = ['1.0', '2.0'].map((it) => chainOf('com.backup', it, MODULES))
  await source.json('stage', 'publish', await staged(source, before))
  const forgotten = await staged(source, { 'com.backup:other:1': {} })
  let [pages, published] = [0, undefined]
  const publish = async () => source.json('stage', 'publish', await staged(source, during))
  const stalling = await through(source, (line) => {
    if (line.includes('group=records') && ++pages === MODULES) published = publish()
    return line.includes('group=') ? published : undefined
  })
  const backup = temporaryDirectory()
  await stalling.json('backup', 'create', backup)
  expect(await stateOf(source, during)).toBe('whole')

  const target = await startNode(home)
  await target.json('backup', 'restore', backup)
  await expect.poll(() => stateOf(target, during), TAKEOVER).toBe('absent')
  expect((await target.json('trash', 'list')).items.length).toBeGreaterThan(0)
  expect(await stateOf(target, before)).toBe('whole')
  expect(await target.run('stage', 'publish', forgotten)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/\brestored\b/),
  })
  await target.json('stage', 'publish', await staged(target, during))
  expect(await stateOf(target, during)).toBe('whole')
}, 200_000)
