/** A service that no file of the source knows, on one node: all that its descriptor asks for. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { aether, writeJar } from '../../cli/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'

const DESCRIPTOR = `memory = "128MB"
  data_directory = true
  settings.port.type = "port"
  settings.greeting = { type = "string", default = "hi", reload = true }
  blueprint_settings.quota = { type = "bytes", default = "1MB", max = "1GB" }
  listeners.api = { port_setting = "port", port_offset = 12000 }
  variables.QUEUE_URL = "http://127.0.0.1:{port:api}/{blueprint}/{secret}"
  on_delete = { directory = "queues/{blueprint}", method = "purge" }
  [[admin]]
  name = "purge"
  description = "Delete the queues of a blueprint"
  right = "administer"
  input = { type = "object", properties = { blueprint = { type = "string" } } }
  output = { type = "object" }`

/** Its method fails until the file `may-purge` exists. */
const SERVICE = `import fs from 'node:fs'
  import { createServer } from 'node:http'
  let view
  const purge = async ({ blueprint }) => {
    if (!fs.existsSync('may-purge')) return { ok: false, error: { kind: 'unavailable', detail: 'busy' } }
    fs.writeFileSync('purged-' + blueprint, '')
    return { ok: true, value: {} }
  }
  export const slice = {
    admin: [{ describe: () => ({ name: 'purge' }), invoke: purge }],
    async start({ feed, environment }) {
      await feed.watch((next) => { view = next })
      const answer = ({ url }, response) => {
        const [, blueprint, secret] = url.split('/')
        const client = view.blueprints[blueprint]
        if (client?.secret !== secret) return response.writeHead(403).end('{}')
        fs.mkdirSync('queues/' + blueprint, { recursive: true })
        response.end(JSON.stringify({ ...view.settings, ...client.settings }))
      }
      for (const at of environment.listeners.api.bind) createServer(answer).listen(at)
    },
  }`

const APPLICATION = `export const slice = {
  methods: { ask: { invoke: async () => (await fetch(process.env.QUEUE_URL)).json() } },
}`

const directory = temporaryDirectory()
const DATA = join(directory, 'data')
let server: Server

function run(...args: string[]) {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  return aether(args, { env, cwd: directory })
}

async function succeed(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await run(...args)
  expect(exitCode, stderr).toBe(0)
  return stdout
}

function jarOf(artifact: string, main: string, descriptor?: string): Promise<string> {
  return writeJar(directory, `${artifact.replaceAll(':', '-')}.jar`, {
    'META-INF/MANIFEST.MF': `Slice-Artifact: ${artifact}\nSlice-Main: main.mjs\n\n`,
    'main.mjs': main,
    ...(descriptor && { 'META-INF/aether/service.toml': descriptor }),
  })
}

function apply(name: string, settings: string, ...flags: string[]) {
  const text = `[blueprint]
    name = "${name}"
    min_healthy_time = 0
    requires = ["queue"]
    [slices."com.acme:client:1.0"]
    [services.queue]
    ${settings}`
  writeFileSync(join(directory, `${name}.toml`), text)
  return run('blueprint', 'apply', `${name}.toml`, ...flags)
}

beforeAll(async () => {
  const settings = `[services.queue]\nport = ${await freePort()}\ngreeting = "hello"`
  writeFileSync(join(directory, 'aether.toml'), settings)
  server = await startServer({ data: DATA, cwd: directory })
  await succeed(
    'infra',
    'install',
    await jarOf('dev.aether.infra:queue:1.0.0', SERVICE, DESCRIPTOR),
  )
  await succeed('deploy', await jarOf('com.acme:client:1.0', APPLICATION))
})

test('a faulty descriptor is refused with its line', async () => {
  const jar = await jarOf('dev.aether.infra:faulty:1.0.0', SERVICE, '\nupgrade = "never"')
  const { exitCode, stderr } = await run('infra', 'install', jar)
  expect(exitCode).not.toBe(0)
  expect(stderr).toMatch(/service\.toml:2: upgrade: .*"replace".*"overlap"/)
})

test('a blueprint is refused when the descriptor does not allow its settings', async () => {
  const { exitCode, stderr } = await apply('greedy', 'quota = "2GB"', '--dry-run')
  expect(exitCode).not.toBe(0)
  expect(stderr).toMatch(/7: \[services.queue\] quota: .*"1GB"/)
})

test('a service gives credentials to a blueprint, and deletes its data', async () => {
  const applied = await apply('shop', 'quota = "2MB"')
  expect(applied.exitCode, applied.stderr).toBe(0)
  const answer = JSON.parse(await succeed('call', 'shop/client', 'ask'))
  expect(answer).toEqual({ greeting: 'hello', quota: 2 * 1_024 ** 2 })
  const id = readdirSync(join(DATA, 'instances')).find((it) => it.startsWith('queue.'))
  const file = (name: string) => join(DATA, 'instances', id, 'data', name)
  expect(existsSync(file('queues/shop'))).toBe(true)

  await succeed('blueprint', 'delete', 'shop', '--data')
  await expect.poll(() => existsSync(file('queues/shop')), { timeout: 30_000 }).toBe(false)
  expect((await apply('shop', '')).stderr).toMatch(/\bqueue\b.*409.*aether infra list/s)

  // Nothing requires the service any more, and it runs until it has done that.
  writeFileSync(file('may-purge'), '')
  await expect.poll(() => existsSync(file('purged-shop')), { timeout: 30_000 }).toBe(true)
  const state = async () => {
    const { services } = JSON.parse(await succeed('infra', 'list', '--json'))
    return services.find(({ name }) => name === 'queue').state
  }
  await expect.poll(state, { timeout: 30_000 }).toBe('AVAILABLE')
})
