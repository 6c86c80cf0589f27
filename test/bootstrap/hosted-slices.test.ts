import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { pino } from 'pino'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import type { SlicePlatform } from '../../src/bootstrap/hosted-slice.driver.ts'
import { HostedSlices } from '../../src/bootstrap/hosted-slices.driver.ts'
import { Authenticator } from '../../src/node/access/authenticator.ts'
import { Guard } from '../../src/node/access/guard.ts'
import { HttpServer } from '../../src/node/http/server.ts'
import { NodeMetrics } from '../../src/node/metrics/metrics.ts'
import { formatManifest, type InlineContext, MANIFEST_PATH } from '../../src/slice/index.ts'

const directory = mkdtempSync(join(tmpdir(), 'aether-slices-'))
const bundled = join(directory, 'infra')
const modules = join(directory, 'modules')
const metrics = new NodeMetrics('1')
const http = new HttpServer({
  guard: new Guard('127.0.0.1', []),
  authenticator: new Authenticator('all'),
  metrics,
  logger: pino({ level: 'silent' }),
  tls: undefined,
  idleMs: 620_000,
  pathPrefix: '',
  fallback: (_request, response) => response.writeHead(404).end(),
})
const platform: SlicePlatform = {
  mountsOf: (name) => http.mountsOf(name),
  // What these slices use of it.
  contextOf: (_, mounts) =>
    ({ http: mounts, metrics: metrics.forSlice('any') }) as Partial<InlineContext> as InlineContext,
}
let url: string

beforeAll(async () => {
  mkdirSync(bundled)
  mkdirSync(join(modules, 'of-an-older-version'), { recursive: true })
  http.useAccess({ tokens: [] })
  url = `http://127.0.0.1:${await http.listen('127.0.0.1', 0)}`
  await bundle('alpha', `context.http.mount('/alpha/', ${ANSWER})`)
  await bundle('beta', `context.http.mount('/beta/', ${ANSWER})`)
  await bundle('late', `context.http.mount('/late/', ${ANSWER}); throw new Error('no')`)
  await bundle('greedy', `context.http.mount('/alpha/', ${ANSWER})`)
  await bundle('counting', "context.metrics.counter('runs', 'Starts.', [])({})")
  writeFileSync(join(bundled, 'cut-1.0.0.jar'), 'PK')
})

afterAll(async () => {
  await http.close()
  rmSync(directory, { recursive: true })
})

/** Begins its answer at once, and ends it when the client's body has come. */
const ANSWER =
  "async ({ request, response }) => { response.flushHeaders(); for await (const _ of request); response.end('yes') }"

async function bundle(name: string, start: string): Promise<void> {
  const main = `${name}.mjs`
  const manifest = { groupId: 'org.test', artifactId: name, version: '1.0.0', main }
  const code = `export const slice = { methods: {}, async start(context) { ${start} }, async stop() {} }`
  const zip = new ZipFile()
  zip.addBuffer(Buffer.from(formatManifest({ ...manifest, isolation: 'inline' })), MANIFEST_PATH)
  zip.addBuffer(Buffer.from(code), main)
  zip.end()
  writeFileSync(join(bundled, `${name}-1.0.0.jar`), await buffer(zip.outputStream))
}

function slicesOf(...names: string[]): HostedSlices {
  return new HostedSlices({ bundled, modules, log: pino({ level: 'silent' }) }, names)
}

async function statusOf(path: string): Promise<number> {
  return (await fetch(`${url}${path}`)).status
}

test('a slice that fails leaves the others alone, and the node is not ready without it', async () => {
  const slices = slicesOf('cut', 'alpha', 'late', 'beta')
  await slices.load()
  await slices.start(platform)
  expect([...slices].map(({ name, state }) => [name, state])).toEqual([
    ['cut', 'FAILED'],
    ['alpha', 'ACTIVE'],
    ['late', 'FAILED'],
    ['beta', 'ACTIVE'],
  ])
  expect(slices.notReadyReason()).toBe('cut is not active')
  expect([await statusOf('/alpha/'), await statusOf('/late/')]).toEqual([200, 503])
  expect(readdirSync(modules)).not.toContain('of-an-older-version')
  await slices.stop()
  expect([...slices].map(({ state }) => state)).toEqual(['FAILED', 'LOADED', 'FAILED', 'LOADED'])
})

test('when none can run the reason is that of the first', async () => {
  await expect(slicesOf('cut', 'missing').load()).rejects.toThrow(/^cut-1\.0\.0\.jar: /)
  const slices = slicesOf('late')
  await slices.load()
  await expect(slices.start(platform)).rejects.toThrow('no')
})

test('one slice is stopped and started again while the other serves', async () => {
  const slices = slicesOf('alpha', 'beta')
  await slices.load()
  await slices.start(platform)
  expect(slices.notReadyReason()).toBeUndefined()
  const [alpha] = slices
  await alpha?.stop()
  const refused = await fetch(`${url}/alpha/x`)
  expect([refused.status, refused.headers.get('retry-after')]).toEqual([503, '1'])
  expect(await refused.json()).toMatchObject({ detail: 'alpha is not active.' })
  expect(await statusOf('/beta/')).toBe(200)
  await alpha?.start(platform)
  expect(await statusOf('/alpha/')).toBe(200)
  await slices.stop()
})

test('a slice stops when the requests that it works on have ended', async () => {
  const slices = slicesOf('alpha')
  await slices.load()
  await slices.start(platform)
  const upload = request(`${url}/alpha/`, { method: 'PUT' })
  upload.write('begun')
  const [answer] = (await once(upload, 'response')) as [IncomingMessage]
  let isStopped = false
  const stopped = slices.stop().then(() => {
    isStopped = true
  })
  expect(await statusOf('/alpha/')).toBe(503)
  expect(isStopped).toBe(false)
  upload.end()
  expect(await text(answer)).toBe('yes')
  await stopped
})

test('a path belongs to one slice at a time', async () => {
  const [first, second] = [slicesOf('alpha'), slicesOf('greedy')]
  for (const slices of [first, second]) await slices.load()
  await first.start(platform)
  await expect(second.start(platform)).rejects.toThrow(
    'greedy cannot serve /alpha/: it is already served by alpha',
  )
  expect(await statusOf('/alpha/')).toBe(200)
  await first.stop()
})

test('a slice that is started again goes on with its counters', async () => {
  const slices = slicesOf('counting')
  await slices.load()
  for (const _ of ['first', 'second']) {
    await slices.start(platform)
    await slices.stop()
  }
  expect((await metrics.text()).body).toContain('\nruns 2\n')
})
