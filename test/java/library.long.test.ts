/** The Java library on a real node, beside slices in TypeScript. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CallError } from 'aether/slice'
import * as fc from 'fast-check'
import { beforeAll, describe, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { until } from '../platform/cluster/site.ts'
import { describeRoutes, sendTo } from '../support/conformance/routes.ts'
import { describeSliceContext, describeSliceLibrary } from '../support/conformance/slice-context.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { SHORT_LIVED } from '../support/fixture/jvm.ts'
import { freePort } from '../support/fixture/port.ts'
import { rounds } from '../support/fixture/seed.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { bundledSlice } from '../support/fixture/slice.ts'
import { missingMaven, run } from '../system/clients/maven.ts'
import { compile, LIBRARY_JAR, sliceFiles } from './fixture.ts'

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

const directory = temporaryDirectory()
// Slices have users of their own where those can reach the data directory.
chmodSync(directory, 0o755)
const classes = join(directory, 'classes')
const [port, routerPort] = [await freePort(), await freePort()]
const router = `http://127.0.0.1:${routerPort}`
let server: Server
let token: string

const start = () => startServer({ data: join(directory, 'data'), cwd: directory, port })

async function command(...args) {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: token }
  const ran = await aether(args, { env, cwd: directory })
  expect(ran, ran.stderr).toMatchObject({ exitCode: 0 })
  return ran.stdout
}

async function store(name, files) {
  for (const [extension, body] of Object.entries(files)) {
    const url = `${server.url}/repository/releases/com/acme/${name}/1.0/${name}-1.0.${extension}`
    expect((await fetch(url, { method: 'PUT', body })).status).toBe(201)
  }
}

async function storeJava(name, sliceClass) {
  await store(name, await sliceFiles(name, classes, `Slice-Class: ${sliceClass}`))
}

async function storeModule(name, source) {
  const lines = [`Slice-Artifact: com.acme:${name}:1.0`, 'Slice-Main: main.mjs']
  await store(name, { jar: await jarOf(lines, [['main.mjs', await bundledSlice(source)]]) })
}

/** `slices` has the `config` of each. */
async function apply(name, slices, requires = [], more = '') {
  const tables = Object.entries(slices).map(
    ([slice, config]) =>
      `[slices."com.acme:${slice}:1.0"]\nmemory = "192MB"\nconfig = { ${config} }`,
  )
  const head = `[blueprint]\nname = "${name}"\nmin_healthy_time = 0\nrequires = ${JSON.stringify(requires)}`
  writeFileSync(join(directory, `${name}.toml`), [head, ...tables, more].join('\n'))
  await command('blueprint', 'apply', `${name}.toml`)
}

function askOf(service) {
  return async (method, input, timeoutMs = 30_000) => {
    const answer = await fetch(`${server.url}/api/v1/call/${service}/${method}`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${token}`, 'Aether-Deadline-Ms': `${timeoutMs}` },
      ...(input !== undefined && { body: JSON.stringify(input) }),
    })
    const text = await answer.text()
    const value = text === '' ? undefined : JSON.parse(text)
    if (answer.ok) return value
    throw new CallError(value.kind, value.detail)
  }
}

const PROBES = './test/support/conformance/probe-slice.ts'
const BLUE = 'colour = "blue"'

describe.skipIf(isMissing)('the Java library', () => {
  beforeAll(async () => {
    writeFileSync(join(directory, 'aether.toml'), `[routing]\nport = ${routerPort}\n`)
    compile(join(import.meta.dirname, 'slices'), classes)
    server = await start()
    token = server.token
    await storeJava('java-probe', 'ProbeSlice')
    await storeJava('routes', 'RoutesSlice')
    await storeModule('peer', `export { peer as slice } from '${PROBES}'`)
    await apply('java', { 'java-probe': BLUE, peer: '', routes: '' }, ['http-routing'])
    await until(async () => (await sendTo(router, `${router}/nothing`)).status === 204)
  })

  describe('calls a slice in TypeScript', () => {
    const ask = askOf('java/java-probe')
    describeSliceContext(ask)
    describeSliceLibrary(ask)

    test('input and results of too many bytes fail alone', async () => {
      expect(await ask('callLarge')).toEqual(['none', 'refused-input', 'failed'])
    })
  })

  describe('behind the router', () => {
    describeRoutes((url, init) => sendTo(router, url, init), { hasSchemas: false })

    test('reads the JSON that JavaScript reads, and no other', async () => {
      const damaged = fc
        .tuple(fc.json({ maxDepth: 3 }), fc.nat(), fc.constantFrom('', ...'"\\,:{}[]-.eu0 \n'))
        .map(([text, at, sign]) => [...text].toSpliced(at % text.length, 1, sign).join(''))
      const texts = fc.oneof(fc.json({ stringUnit: 'binary' }), damaged)
      // The library has no negative zero, and refuses numbers that a double cannot hold.
      const parse = (text) =>
        JSON.parse(text, (_, value) => {
          if (value === Infinity || value === -Infinity) throw new RangeError()
          return value === 0 ? 0 : value
        })
      const property = fc.property(texts, async (body) => {
        fc.pre(!/\d[eE][+-]?(?:\d{4}|9\d\d)/.test(body))
        const headers = { 'Content-Type': 'application/json' }
        const answer = await sendTo(router, `${router}/json`, { method: 'PUT', headers, body })
        const text = await answer.text()
        const expected = await Promise.try(() => [parse(body)]).catch(() => 400)
        expect(answer.ok ? parse(text) : answer.status).toEqual(expected)
      })
      await fc.assert(property, { numRuns: rounds(200, 5_000) })
    })
  })

  describe('is called', () => {
    beforeAll(async () => {
      await storeModule('probe', `export { probe as slice } from '${PROBES}'`)
      const peer = await sliceFiles('peer', classes, 'Slice-Class: ProbeSlice')
      const url = `${server.url}/repository/releases/org/acme/peer/1.0/peer-1.0`
      await fetch(`${url}.jar`, { method: 'PUT', body: peer.jar })
      await fetch(`${url}.pom`, { method: 'PUT', body: peer.pom.replace('com.acme', 'org.acme') })
      const java = '[slices."org.acme:peer:1.0"]\nmemory = "192MB"'
      await apply('mixed', { probe: BLUE, 'java-probe': BLUE }, [], java)
    })

    describe('by a slice in TypeScript', () => {
      describeSliceContext(askOf('mixed/probe'))
    })

    test('by a slice in Java, many times at once', async () => {
      await askOf('mixed/java-probe')('callEcho', 1)
      expect(await askOf('mixed/java-probe')('callMany', 2_000)).toBe(2_000)
    })

    test('without a failure while its instance is replaced', async () => {
      const ask = askOf('mixed/java-probe')
      let isApplied = false
      const java = '[slices."org.acme:peer:1.0"]\nmemory = "200MB"'
      const applying = apply('mixed', { probe: BLUE, 'java-probe': BLUE }, [], java)
      void applying.finally(() => {
        isApplied = true
      })
      while (!isApplied) expect(await ask('callMany', 20)).toBe(20)
      await applying
      await expect.poll(() => command('logs', 'mixed')).toContain('the probe has stopped')
      expect(await ask('callMany', 20)).toBe(20)
    })
  })

  describe('the services', () => {
    const book = { item: 'bü', cents: 7 }
    const cached = [book, true, false, 0, 'refused-input']
    const EXPECTED = {
      map: [1_050, false, 'failed', true, 'refused-input'],
      cache: cached,
      partitioned: cached,
      artifacts: [false, 'unknown', true, true, ['1.0'], 2, ['1.9', '1.9.1', '1.10', '2-SNAPSHOT']],
      queue: [['good', 1, 'ü'], ['bad', 1, ''], ['bad', 2, ''], 'bad', 1, 'bad'],
      requests: [book, true],
      topic: [['while away', 'now'], ['now']],
      stream: [{ partition: 0, offset: 1 }, 'key', 11, [10, 11, 11, 12], [11, 12]],
    }

    beforeAll(async () => {
      await storeJava('services', 'ServicesSlice')
      const reader = `import { defineMethod, defineSlice } from 'aether/slice'
        import * as z from 'zod'
        let context
        const get = defineMethod(z.any(), ([name, key]) => context.cache(name).get(key))
        export const slice = defineSlice({ methods: { get }, start: (given) => { context = given } })`
      await storeModule('reader', reader)
      const requires = ['caching', 'messaging']
      for (const service of requires) await command('infra', 'install', service)
      await command('grant', 'blueprint:services', 'read')
      await command('grant', 'blueprint:services', 'deploy', '--group', 'com.acme.reports')
      const caches = '[caches.partitioned]\npartitioned = true'
      await apply('services', { services: '', reader: '' }, [...requires, 'artifact-repo'], caches)
    })

    test.each(Object.keys(EXPECTED))('on a node: %s', async (name) => {
      expect(await askOf('services/services')('run', name, 60_000)).toEqual(EXPECTED[name])
      if (EXPECTED[name] !== cached) return
      expect(await askOf('services/reader')('get', [name, 'für 🎉'])).toEqual(book)
    })

    test('give the same in a unit test', async () => {
      const args = ['-cp', `${LIBRARY_JAR}:${classes}`, 'ServicesSlice', ...Object.keys(EXPECTED)]
      const { output } = await run('java', [...SHORT_LIVED, ...args], { cwd: directory })
      expect(JSON.parse(output.slice(output.lastIndexOf('\n') + 1))).toEqual(EXPECTED)
    })
  })

  test('reports its metrics', async () => {
    await askOf('java/java-probe')('echo', 1)
    const metrics = async () => (await fetch(`${server.url}/metrics`)).text()
    await expect.poll(metrics).toMatch(/^probe_calls_total{method="echo",instance="java\..*} \d+$/m)
  })

  test('goes on after a restart of its node', async () => {
    await server.stop()
    server = await start()
    await expect.poll(() => askOf('java/java-probe')('keepUnder', 'after')).toBe('after')
    expect(await askOf('java/java-probe')('callUnknown')).toBe('unknown')
    await expect.poll(async () => (await sendTo(router, `${router}/nothing`)).status).toBe(204)
  })

  test.each([
    ['ProbeMethods', /ProbeMethods does not implement dev.aether.slice.Slice/],
    ['RoutesSlice', /its routes were rejected.*java/],
  ])('says why %s does not start', async (sliceClass, reason) => {
    const name = `wrong-${sliceClass.toLowerCase()}`
    await storeJava(name, sliceClass)
    await expect(apply(name, { [name]: '' }, ['http-routing'])).rejects.toThrow(reason)
  })
})
