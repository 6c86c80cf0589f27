/**
 * Visitors of three nodes, while everything that can change changes: those who read, those who write, those who hold a WebSocket and an
 * event stream open, and a browser. No request is lost. A connection ends only with the instance or the router that it leads to.
 */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { Browser } from './browser.ts'
import { hello } from './hello.ts'
import { Listeners } from './listeners.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'
import { Traffic } from './traffic.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const hasBrowser = spawnSync('chromium', ['--version']).status === 0
if (!hasBrowser) console.log('skipped: there is no chromium, so nobody visits the nodes')

const site = sharedSite()

describe.skipIf(!hasBrowser && !isRequired)('visitors', () => {
  let browser: Browser
  let listeners: Listeners

  beforeAll(async () => {
    browser = await Browser.start()
    for (const word of ['one', 'two']) await site.store('hello', word, hello(word))
    expect(await apply('one')).toMatchObject({ exitCode: 0 })
    await site.routed('/hello/')
    listeners = new Listeners(NODES.map((id) => `${site.router(id)}/hello/`))
    browser.open(`${site.router('n1')}/hello/page`, site.directory)
    await until(() => browser.seen?.words.includes('one') === true)
  })

  // Each test begins with the first version, and with connections that nothing has cut.
  beforeEach(async () => {
    expect(await apply('one')).toMatchObject({ exitCode: 0 })
    await site.healthy('hello')
    await untilAllListen()
    listeners.cuts.length = 0
  })

  afterAll(async () => {
    await listeners?.close()
    await browser?.close()
  })

  function apply(version: string, ...flags: string[]) {
    const file = join(site.directory, 'hello.toml')
    const lines = [
      ...['[blueprint]', 'min_healthy_time = 0', 'name = "hello"', 'requires = ["http-routing"]'],
      ...[`[slices."com.acme:hello:${version}"]`, 'instances = 3', 'memory = "96MB"'],
      ...[`env = { PAGE = '''${browser.page}''' }`, '[routing]', '"/hello/*" = "hello"', ''],
    ]
    writeFileSync(file, lines.join('\n'))
    return site.run(['blueprint', 'apply', file, ...flags])
  }

  /** What the visitors were told during `work`, and how often; none may have been turned away. */
  async function visited(
    work: (reading: Traffic) => Promise<unknown>,
    { hasDeaths = false } = {},
  ): Promise<ReadonlyMap<string, number>> {
    const urls = NODES.map((id) => `${site.router(id)}/hello/`)
    const [reading, writing] = [new Traffic(urls), new Traffic(urls, 'POST')]
    listeners.refusals.length = 0
    try {
      await reading.more()
      await work(reading)
      await reading.more()
    } finally {
      const failures = [...(await reading.end()), ...(await writing.end())]
      if (failures.length > 0) console.log(failures.slice(0, 20).join('\n'), site.complaints())
    }
    expect(reading.failures).toEqual([])
    // Nobody may repeat what a program may have done before it died.
    if (!hasDeaths) expect(writing.failures).toEqual([])
    expect(browser.seen?.failures).toEqual([])
    return reading.answers
  }

  /** The answers that visitors get now. */
  async function words(): Promise<readonly string[]> {
    return [...(await visited(async () => {})).keys()].sort()
  }

  /** All connections are there again, and something comes over them. */
  async function untilAllListen(): Promise<void> {
    await until(() => listeners.open === 2 * NODES.length)
    const sinceMs = browser.seen?.nowMs ?? 0
    await until(() => {
      const { stream = 0, socket = 0 } = browser.seen?.lastMs ?? {}
      return Math.min(stream, socket) > sinceMs
    })
  }

  test('an instance is killed', async () => {
    await visited(
      async () => {
        const pid = listeners.latestPid
        process.kill(pid, 'SIGKILL')
        await until(() => listeners.cuts.length > 0)
        await until(async () => (await site.healthy('hello')).every((it) => it.pid !== pid))
      },
      { hasDeaths: true },
    )
    await untilAllListen()
    expect([listeners.unexplained, listeners.refusals]).toEqual([[], []])
  })

  test('a version rolls over', async () => {
    const answers = await visited(async () => {
      expect(await apply('two')).toMatchObject({ exitCode: 0 })
    })
    expect([...answers.keys()]).toEqual(['one', 'two'])
    await untilAllListen()
    expect(browser.seen?.words).toEqual(['one', 'two'])
    expect([listeners.unexplained, listeners.refusals]).toEqual([[], []])
  })

  test('a canary gets its share, and is promoted', async () => {
    await visited(async () => {
      const { exitCode, stdout } = await apply('two', '--canary', '20%')
      expect([exitCode, stdout]).toEqual([0, expect.stringContaining(' 20%')])
    })
    const answers = await visited((reading) => reading.more(1_000))
    const { one = 0, two = 0 } = Object.fromEntries(answers)
    // Beyond it lies one run of ten thousand.
    expect(Math.abs(two / (one + two) - 0.2)).toBeLessThan(0.05)
    const later = await visited(async () => {
      expect(await site.run(['blueprint', 'promote', 'hello'])).toMatchObject({ exitCode: 0 })
    })
    expect(later.get('two')).toBeGreaterThan(0)
    expect(await words()).toEqual(['two'])
  })

  test('a canary outlives the node that leads its change, and is rolled back', async () => {
    await visited(async () => {
      expect(await apply('two', '--canary', '50%')).toMatchObject({ exitCode: 0 })
      await site.arena.node('n1').kill()
      await site.restore()
    })
    expect(await words()).toEqual(['one', 'two'])
    await visited(async () => {
      expect(await site.run(['blueprint', 'rollback', 'hello'])).toMatchObject({ exitCode: 0 })
    })
    expect(await words()).toEqual(['one'])
    await untilAllListen()
    expect([listeners.unexplained, listeners.refusals]).toEqual([[], []])
  })

  test('the router is upgraded', async () => {
    const jar = await writeServiceJar(site.directory, 'http-routing', '9.0.0')
    expect(await site.run(['deploy', jar])).toMatchObject({ exitCode: 0 })
    await visited(async () => {
      const upgraded = await site.run(['infra', 'upgrade', 'http-routing'])
      expect(upgraded).toMatchObject({ exitCode: 0 })
    })
    await untilAllListen()
    expect(listeners.refusals).toEqual([])
  })

  test('a machine is switched off, and on again', async () => {
    await visited(
      async (reading) => {
        await reading.leave(`${site.router('n3')}/hello/`)
        await site.switchOff('n3')
        await site.movedFrom('n3', 'hello', 3)
        await site.restore()
        await site.routed('/hello/')
      },
      { hasDeaths: true },
    )
    await untilAllListen()
    const others = listeners.refusals.filter((refusal) => !refusal.includes(site.router('n3')))
    expect(others).toEqual([])
  })
})
