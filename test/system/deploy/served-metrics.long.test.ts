import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Actor } from '../../node/access/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { ALERTS, DASHBOARD_QUERIES } from './monitoring.ts'
import { ROOT } from './tools.ts'

const QUERIES = [...ALERTS.map(({ query }) => query), ...DASHBOARD_QUERIES]
const METRIC = /\b(?:aether|process)_\w+/g

/** Has values only with a second node: `test/platform/cluster/links.test.ts` reads them. */
const LINK_METRIC = 'aether_link_up'

test('a node serves a value of every metric that the alerts or the dashboard name', async () => {
  const url = await startNodeWithEverything()
  const named = new Set(QUERIES.flatMap((query) => query.match(METRIC) ?? []))
  expect(named.delete(LINK_METRIC)).toBe(true)
  expect(named.size).toBeGreaterThan(30)
  let text = ''
  const missing = async () => {
    text = (await sendRequest(`${url}/metrics`)).body
    return [...named].filter((name) => !new RegExp(`^${name}[{ ]`, 'm').test(text))
  }
  await expect.poll(missing, { timeout: 60_000, interval: 500 }).toEqual([])

  const rated = QUERIES.flatMap((query) => [...query.matchAll(/(?:rate|increase)\((\w+)/g)])
  for (const [, name] of rated) {
    expect(text).toMatch(new RegExp(`^# TYPE ${name.replace(/_bucket$/, '')} (counter|hist)`, 'm'))
  }
  expect(text).toContain(`# TYPE ${LINK_METRIC} gauge`)
  expect(text).toMatch(/^aether_remote_misses_total\{repository="other"\} 1$/m)
  expect(text).toMatch(/^# TYPE aether_instance_cpu_seconds_total counter\n\w+\{.*\} [\d.]+$/m)
  expect(text).toMatch(/^# TYPE aether_instance_restarts_total counter$/m)
})

/** With a certificate, an upstream, backups, an object store, an expiring token, a service and a route's host. */
async function startNodeWithEverything(): Promise<string> {
  // It is the object store too, which then counts as failing.
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  upstream.answer('a/b/1/b-1.pom', { body: '<project></project>' })
  const cwd = temporaryDirectory()
  const tls = (name: string) => join(ROOT, 'test/support/fixture/tls', name)
  writeFileSync(join(cwd, 'secret'), 's'.repeat(32), { mode: 0o600 })
  const settings = `
    backup = { directory = "backups", key_file = "backup.key" }
    storage = { s3 = "s3://bucket/prefix" }
    repositories.other = { type = "proxy", url = "${upstream.url}" }
    routing = { port = ${await freePort()} }
    [cluster]
    id = "n1"
    secret_file = "secret"
    auto_join = true
    peers = { n1 = "127.0.0.1:${await freePort()}" }
    tls_certificate = "${tls('node.pem')}"
    tls_key = "${tls('node.key')}"
    tls_authority = "${tls('authority.pem')}"`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  const env = {
    AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${upstream.port}`,
    AWS_REGION: 'test',
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'key',
    AWS_EC2_METADATA_DISABLED: 'true',
  }
  const { url, token } = await startServer({ cwd, env })
  const fetched = await sendRequest(`${url}/repository/other/a/b/1/b-1.pom`)
  expect(fetched.status, fetched.body).toBe(200)
  const blueprint = `
    blueprint = { name = "shop", requires = ["caching", "messaging", "http-routing"] }
    slices = { "g:web:1" = 0 }
    routing = { "shop.test/*" = "web" }`
  writeFileSync(join(cwd, 'web.jar'), await moduleJarOf('export default {}'))
  const deploy = 'deploy web.jar --group g --artifact web --version 1'
  writeFileSync(join(cwd, 'shop.toml'), blueprint)
  const installs = ['infra install caching', 'infra install messaging']
  const admin = new Actor(url, token, cwd)
  await (await admin.createToken('ci --expires 3d')).ok('whoami')
  for (const command of [deploy, ...installs, 'blueprint apply shop.toml']) await admin.ok(command)
  return url
}
