/** Environments and daily operations, with real processes. */
import { beforeAll, describe, expect, test } from 'vitest'
import { including } from '../cluster/status-summary.ts'
import { TeamNode } from './team-node.ts'

const node = new TeamNode()

const SHOP = `import { route } from 'aether/slice'
let context
export const slice = {
  methods: {
    stage: { invoke: () => process.env.STAGE },
    stageOf: { invoke: (name) => context.service(name).stage().catch(({ message }) => message) },
    say: { invoke: (text) => console.log(text) },
    crash: { invoke: () => process.exit(7) },
  },
  async start(given) {
    context = given
    if (context.identity.name !== 'web') return
    await context.http.register(route.get('/stage', () => new Response(process.env.STAGE)))
  },
  async stop() {
    if (!process.env.HANGS) return
    console.log('has ' + process.env.SPRING_LIFECYCLE_TIMEOUT_PER_SHUTDOWN_PHASE)
    setTimeout(() => console.log('outlived its grace period'), 7_000)
    await new Promise(() => {})
  },
}`

const sliceOf = (name, stage, version = 1) =>
  `[slices.${name}]\nartifact = "com.acme:shop:${version}"\nmemory = "128MB"\nenv.STAGE = "${stage}"\n`
const shopOf = (stage, version = 1) =>
  `requires = ["http-routing"]\n${sliceOf('web', stage, version)}${sliceOf('worker', stage)}`

async function pidsOf(slice) {
  const { instances } = await node.json('blueprint status shop')
  return instances.flatMap((it) => (it.slice === slice && it.state === 'healthy' ? it.pid : []))
}

describe('one jar as web and worker', { shuffle: false }, () => {
  beforeAll(async () => {
    await node.start()
    for (const version of [1, 2]) await node.deploy(`com.acme:shop:${version}`, SHOP)
    await node.apply('shop', shopOf('production'))
    await node.apply('billing', sliceOf('billing', 'production'))
  })

  test('staging registers the same routes under its own host', async () => {
    const staging = `environment = "staging"\n${shopOf('staging')}`
    expect((await node.apply('staging', staging, '--dry-run')).stderr).toContain('route_host')
    await node.apply('staging', `route_host = "staging.example"\n${staging}`)
    expect(await node.get('/stage')).toBe('production')
    expect(await node.get('/stage', { host: 'staging.example' })).toBe('staging')
    expect((await node.ok('blueprint list')).stdout).toMatch(/shop .* default\n.* staging\n/)
  })

  test('short names stay in their environment, and with their first owner', async () => {
    expect(await node.call('staging/web stageOf', 'billing')).toMatch(
      /'billing'.* staging\b.*billing\/billing/,
    )
    expect(await node.call('staging/web stageOf', 'billing/billing')).toBe('production')
    const copy = await node.apply('a-copy', sliceOf('billing', 'staging'))
    expect(copy.stderr).toMatch(/billing\/billing.*a-copy\/billing/)
    expect(await node.call('web stageOf', 'billing')).toBe('production')
    await node.apply('a-copy', `environment = "staging"\n${sliceOf('billing', 'staging')}`)
    expect(await node.call('staging/web stageOf', 'billing')).toBe('staging')
    expect(await node.call('web stageOf', 'billing')).toBe('production')
  })

  test('a restart fails no request, and the next apply does not repeat it', async () => {
    await node.apply('shop', shopOf('production', 2))
    const [web, worker] = [await pidsOf('web'), await pidsOf('worker')]
    let isRestarting = true
    const restart = node.ok('blueprint restart shop web').finally(() => {
      isRestarting = false
    })
    while (isRestarting) expect(await node.get('/stage')).toBe('production')
    await restart
    const restarted = await pidsOf('web')
    expect(restarted).not.toEqual(web)
    await node.apply('shop', shopOf('production', 2))
    expect([await pidsOf('web'), await pidsOf('worker')]).toEqual([restarted, worker])
  })

  test('scale adds instances, and rollback still returns to the previous release', async () => {
    const [first] = await pidsOf('web')
    expect((await node.ok('blueprint scale shop web 2')).stdout).toContain('web 2 of 2')
    expect(await pidsOf('web')).toContain(first)
    expect((await node.ok('audit --action scale')).stdout).toContain('web to 2')
    const [web] = (await node.json('blueprint rollback shop')).slices
    expect(web).toMatchObject({ artifact: 'com.acme:shop:1', wanted: 2 })
  })

  test('scale rejects instances that have no room', async () => {
    await node.apply('large', '[slices."com.acme:shop:1"]\ninstances = 0\nmemory = "500GB"')
    expect((await node.run('blueprint scale large shop 100')).stderr).toMatch(/ 100 .*memory/)
  })

  test('the status keeps the reason for a crash after the instance has recovered', async () => {
    await node.call('shop/worker crash')
    const crashed = {
      slice: 'worker',
      lastCrash: { atMs: expect.any(Number), reason: expect.stringMatching(/ 7\b/) },
    }
    await expect
      .poll(() => node.json('blueprint status shop'))
      .toMatchObject({ state: 'healthy', instances: including(crashed) })
  })

  test('logs --since prints all lines from that time on, or says that some are missing', async () => {
    const logs = async (...flags) => (await node.ok('logs shop worker', ...flags)).stdout
    await node.call('shop/worker say', 'before')
    await expect.poll(() => logs()).toContain('before')
    const since = ['--since', new Date().toISOString()]
    expect(await logs(...since, '--json')).toBe('')
    await node.call('shop/worker say', Array(150).fill('after').join('\n'))
    await expect.poll(() => logs(...since)).toMatch(/^(.* after\n){150}$/)
    expect(await logs(...since, '-n', '5')).toMatch(/ -- .* 5 /)
  })

  test('an instance is killed at the end of its stop_timeout', async () => {
    await node.apply('slow', `${sliceOf('slow', '')}env.HANGS = 1\nstop_timeout = "2s"`)
    await node.ok('blueprint scale slow slow 0')
    await expect.poll(async () => (await node.json('blueprint status slow')).instances).toEqual([])
    const { stdout } = await node.ok('logs slow')
    expect(stdout).toContain('has 1s')
    expect(stdout).not.toContain('outlived')
  })
})
