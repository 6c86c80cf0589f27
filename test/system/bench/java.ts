/**
 * `npm run bench -- java`: a slice in Java beside the same endpoint in Spring Boot, both run by one
 * node with the default memory, and calls between two slices beside the JDK's HTTP client.
 */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { compile, localRepository, sliceFiles } from '../../java/fixture.ts'
import { SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer } from '../../support/fixture/server.ts'
import { run } from '../clients/maven.ts'
import { alternate, FLAGS, type Pair, runBench } from './bench.ts'
import { type Contender, writeProject } from './java-projects.ts'
import { describeMachine } from './machine.ts'

const { values: flags } = parseArgs({ options: FLAGS })
const PAIRS = flags.quick ? 1 : 3
const CALL_MS = flags.quick ? 1_000 : 3_000
/** Until the compiler of the JVM has done most of its work. */
const WARM_UP_MS = flags.quick ? 3_000 : 10_000
const REQUESTS_BEFORE_MEMORY = 500
const POLL_MS = 10
const WAIT_MS_MAX = 120_000

type Figure = {
  readonly name: string
  readonly ours: number
  readonly theirs: number
  readonly most?: number | undefined
  readonly least?: number | undefined
}

class Site {
  readonly #scratch: string
  readonly #server
  readonly #router: string
  readonly #repository = localRepository('bench')
  #mark = 0

  constructor(scratch: string, server, routerPort: number) {
    this.#scratch = scratch
    this.#server = server
    this.#router = `http://127.0.0.1:${routerPort}`
  }

  async ask(method: string, path: string, body?: string | Uint8Array) {
    const headers = { Authorization: `Bearer ${this.#server.token}`, 'Aether-Deadline-Ms': '60000' }
    const answer = await fetch(this.#server.url + path, { method, headers, body })
    const text = await answer.text()
    if (!answer.ok) throw new Error(`${method} ${path}: ${text}`)
    return /json/.test(answer.headers.get('content-type') ?? '') ? JSON.parse(text) : text
  }

  /** Resolves when the blueprint runs nothing but `slices`, all healthy; gives its instances. */
  async apply(name: string, slices: readonly string[], routing = '') {
    const head = `[blueprint]\nname = "${name}"\nmin_healthy_time = 0\nrequires = ["http-routing"]`
    await this.ask('POST', '/api/v1/blueprints', [head, '[slices]', ...slices, routing].join('\n'))
    return () =>
      until(async () => {
        const { state, instances, failure } = await this.ask('GET', `/api/v1/blueprints/${name}`)
        if (state === 'failed') throw new Error(JSON.stringify(failure))
        return state === 'healthy' && instances.length === slices.length && instances
      })
  }

  run(name: Contender) {
    const routing = name === 'spring' ? '[routing]\n"/spring" = "spring"' : ''
    return this.apply(name, [`"org.example:${name}:1.0.0-SNAPSHOT" = 1`], routing)
  }

  /** Has Maven build and deploy a changed version; resolves with what that answers. */
  async deploy(name: Contender): Promise<number> {
    const cwd = join(this.#scratch, name)
    writeProject(cwd, name, this.#server.url, ++this.#mark)
    const args = [
      '-B',
      '-q',
      'deploy',
      '-Dmaven.test.skip',
      `-Dmaven.repo.local=${this.#repository}`,
    ]
    const { code, output } = await run('mvn', args, {
      cwd,
      env: { MAVEN_OPTS: SHORT_LIVED.join(' ') },
    })
    if (code !== 0) throw new Error(output)
    return this.#mark
  }

  /** The mark of the version that answers through the router. */
  async order(name: Contender): Promise<number | undefined> {
    const init = { method: 'POST', headers: { 'Content-Type': 'application/json' } }
    const answer = await fetch(`${this.#router}/${name}`, { ...init, body: '{"item":"book"}' })
    const text = await answer.text()
    return answer.ok ? JSON.parse(text).mark : undefined
  }
}

async function until<T>(check: () => Promise<T | false | undefined>): Promise<T> {
  for (
    const endMs = performance.now() + WAIT_MS_MAX;
    performance.now() < endMs;
    await sleep(POLL_MS)
  ) {
    const found = await check()
    if (found) return found
  }
  throw new Error(`nothing has happened for ${WAIT_MS_MAX / 1_000} s`)
}

/** From `apply` until the node says healthy, and the resident memory after some requests. */
async function measureStart(site: Site, name: Contender) {
  await (await site.apply(name, []))()
  const startMs = performance.now()
  const [{ pid }] = await (await site.run(name))()
  const ms = performance.now() - startMs
  await until(() => site.order(name))
  for (let at = 0; at < REQUESTS_BEFORE_MEMORY; at++) await site.order(name)
  const [, kilobytes] = /^Rss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1'))
  return { ms, megabytes: Number(kilobytes) / 1_024 }
}

async function measureRelease(site: Site, name: Contender) {
  const startMs = performance.now()
  const mark = await site.deploy(name)
  const deployedMs = performance.now()
  const settled = await site.run(name)
  await until(async () => (await site.order(name)) === mark)
  const endMs = performance.now()
  await settled()
  return { ms: endMs - startMs, afterMavenMs: endMs - deployedMs }
}

async function measureCalls(site: Site, scratch: string): Promise<readonly Figure[]> {
  const classes = join(scratch, 'classes')
  compile(join(import.meta.dirname, 'java'), classes)
  for (const [name, sliceClass] of Object.entries({ stock: 'Stock', load: 'Load' })) {
    const files = await sliceFiles(name, classes, `Slice-Class: ${sliceClass}`)
    for (const [extension, body] of Object.entries(files)) {
      await site.ask(
        'PUT',
        `/repository/releases/com/acme/${name}/1.0/${name}-1.0.${extension}`,
        body,
      )
    }
  }
  await (await site.apply('calls', ['"com.acme:stock:1.0" = 1', '"com.acme:load:1.0" = 1']))()
  const rate = async (overHttp: boolean, threads: number, durationMs = CALL_MS) => {
    const input = JSON.stringify({ overHttp, threads, durationMs })
    return { rate: await site.ask('POST', '/api/v1/call/calls/load/run', input) }
  }
  for (const overHttp of [false, true]) await rate(overHttp, 8, WARM_UP_MS)
  const figures = []
  for (const threads of [1, 32]) {
    const pairs = await alternate(
      PAIRS,
      () => rate(false, threads),
      () => rate(true, threads),
    )
    figures.push(figure(`calls a second, ${threads} at a time`, pairs, 'rate', { least: 2 }))
  }
  return figures
}

/** The medians, which are printed at once. */
function figure(name: string, pairs: readonly Pair<object>[], field: string, bar = {}): Figure {
  const median = (side: 'ours' | 'theirs') =>
    pairs.map((pair) => pair[side][field]).sort((a, b) => a - b)[pairs.length >> 1]
  const found: Figure = { name, ours: median('ours'), theirs: median('theirs'), ...bar }
  const { ours, theirs, most, least } = found
  const wanted = most === undefined ? least && `at least ${least}` : `at most ${most}`
  const verdict = wanted ? ` (${wanted}${isKept(found) ? '' : ': MISSED'})` : ''
  console.log(
    `${name}: ${ours.toFixed(0)} / ${theirs.toFixed(0)} = ${(ours / theirs).toFixed(2)}${verdict}`,
  )
  return found
}

function isKept({ ours, theirs, most = Infinity, least = 0 }: Figure): boolean {
  return ours / theirs <= most && ours / theirs >= least
}

process.exitCode = await runBench({
  flags,
  packages: { javac: 'default-jdk-headless', mvn: 'maven' },
  machine: describeMachine,
  async measure(scratch, running) {
    // Slices have users of their own where those can reach the data directory.
    chmodSync(scratch, 0o755)
    const routerPort = await freePort()
    writeFileSync(join(scratch, 'aether.toml'), `[routing]\nport = ${routerPort}\n`)
    const server = await startServer({ data: join(scratch, 'data'), cwd: scratch })
    running.push({
      async close() {
        // As Ctrl-C, which ends all that the node runs.
        process.kill(server.pid, 'SIGINT')
        await server.exited
      },
    })
    const site = new Site(scratch, server, routerPort)
    const both = <T>(measure: (site: Site, name: Contender) => Promise<T>) =>
      alternate(
        PAIRS,
        () => measure(site, 'slice'),
        () => measure(site, 'spring'),
      )

    console.log('building both; each line is the slice / Spring Boot or the HTTP client')
    for (const name of ['slice', 'spring'] as const) {
      await site.deploy(name)
      await (await site.run(name))()
    }
    const starts = await both(measureStart)
    const figures = [
      figure('ms from apply to healthy', starts, 'ms', { most: 0.25 }),
      figure('MB resident', starts, 'megabytes', { most: 0.5 }),
    ]
    const releases = await both(measureRelease)
    figures.push(
      figure('ms from mvn deploy to the new answer', releases, 'ms', { most: 0.5 }),
      figure('  of these, after Maven has ended', releases, 'afterMavenMs'),
    )
    for (const name of ['slice', 'spring']) await (await site.apply(name, []))()
    figures.push(...(await measureCalls(site, scratch)))
    const passed = figures.every(isKept)
    return { passed, text: passed ? 'All bars are kept.' : 'A bar is missed.', report: { figures } }
  },
})
