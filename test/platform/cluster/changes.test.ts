/** Small slices on three nodes, while requests to the routers of all of them go on: none may fail. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NODES, Site, until } from './site.ts'
import { Traffic } from './traffic.ts'

let site: Site

beforeAll(async () => {
  site = await Site.open()
})

afterAll(() => site.close())

const HELLO = (word: string) => `
  export default { fetch: () => new Response('${word}') }
`

async function apply(version: string, at = 'n1') {
  const file = join(site.directory, 'hello.toml')
  writeFileSync(
    file,
    `[blueprint]
min_healthy_time = 0
name = "hello"
requires = ["http-routing"]
[slices."com.acme:hello:${version}"]
instances = 3
memory = "128MB"
[routing]
"/hello/*" = "hello"
`,
  )
  return site.run(['blueprint', 'apply', file], { at })
}

/** Requests to all routers during `work`; resolves with the answers when none has failed. */
async function underLoad(work: (traffic: Traffic) => Promise<unknown>): Promise<Traffic> {
  const traffic = new Traffic(NODES.map((id) => `${site.router(id)}/hello/`))
  try {
    await work(traffic)
    await sleep(500)
  } finally {
    const failures = await traffic.end()
    if (failures.length > 0) console.log(failures.slice(0, 20).join('\n'), site.complaints())
  }
  expect(traffic.failures).toEqual([])
  return traffic
}

test('three instances start on three nodes', async () => {
  await site.store('hello', '1', HELLO('one'))
  await site.store('hello', '2', HELLO('two'))
  await site.store('hello', '3', "console.log('no table product'); process.exit(3)")
  expect(await apply('1')).toMatchObject({ exitCode: 0 })
  await site.routed('/hello/')
  const { instances } = await site.status('hello')
  expect(instances.map(({ node }) => node).sort()).toEqual(NODES)
})

test('a new version takes over', async () => {
  const { answers } = await underLoad(async () => {
    expect(await apply('2', 'n2')).toMatchObject({ exitCode: 0 })
  })
  expect([...answers.keys()]).toEqual(['one', 'two'])
})

test('a version that crashes is taken back, and the command says why', async () => {
  const { answers } = await underLoad(async () => {
    const { exitCode, stderr } = await apply('3')
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/revision 3 did not become healthy.*ended with code 3/)
    expect(stderr).toContain('no table product')
  })
  expect([...answers.keys()]).toEqual(['two'])
})

test('rollback brings the version before', async () => {
  const { answers } = await underLoad(async () => {
    expect(await site.run(['blueprint', 'rollback', 'hello'])).toMatchObject({ exitCode: 0 })
  })
  expect([...answers.keys()]).toEqual(['two', 'one'])
})

test('a node is killed and started again: every instance goes on', async () => {
  const before = await site.processes('hello')
  await underLoad(async () => {
    await site.arena.node('n1').kill()
    await sleep(1_000)
    await site.arena.start()
    await sleep(3_000)
  })
  expect(await site.processes('hello', 'n2')).toEqual(before)
  expect(await site.processes('hello', 'n1')).toEqual(before)
})

test('so do they in a rolling restart of the cluster', async () => {
  const before = await site.processes('hello')
  await underLoad(async () => {
    expect(await site.run(['cluster', 'rolling-restart'])).toMatchObject({ exitCode: 0 })
  })
  for (const id of NODES) expect(await site.processes('hello', id)).toEqual(before)
})

test('what a lost node ran runs elsewhere within ten seconds', async () => {
  await underLoad(async (traffic) => {
    await traffic.leave(`${site.router('n3')}/hello/`)
    await site.switchOff('n3')
    await until(async () => (await site.arena.status('n1')).members[2]?.state === 'down')
    const downMs = Date.now()
    await until(async () => {
      const { instances } = await site.status('hello')
      return (
        instances.filter(({ node, state }) => node !== 'n3' && state === 'healthy').length === 3
      )
    })
    const { instances } = await site.status('hello')
    const startedMs = Math.max(...instances.map((instance) => instance.startedMs))
    expect(startedMs - downMs).toBeGreaterThan(0)
    expect(startedMs - downMs).toBeLessThan(10_000)
  })
  await site.arena.start()
  await site.routed('/hello/')
})

test('the whole cluster is switched off and on: it runs what it ran, where it ran', async () => {
  const places = async () =>
    (await site.status('hello')).instances.map(({ id, node, state }) => `${id} ${node} ${state}`)
  const before = await places()
  await Promise.all(NODES.map((id) => site.switchOff(id)))
  await site.arena.start()
  await site.routed('/hello/')
  await until(async () => (await site.status('hello')).state === 'healthy')
  expect(await places()).toEqual(before)
})
