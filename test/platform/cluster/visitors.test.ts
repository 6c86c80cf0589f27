/**
 * Visitors of three nodes, while everything that can change changes: those who read, those who write, those who hold a WebSocket and an
 * event stream open, and a browser. No request is lost. A connection ends only with the instance or the router that it leads to.
 */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { writeServiceJar } from '../../fixture/service-jar.ts'
import { Browser } from './browser.ts'
import { hello } from './hello.ts'
import { Listeners } from './listeners.ts'
import { NODES, Site, until } from './site.ts'
import { Traffic } from './traffic.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const hasBrowser = spawnSync('chromium', ['--version']).status === 0
if (!hasBrowser) console.log('skipped: there is no chromium, so nobody visits the nodes')

describe.skipIf(!hasBrowser && !isRequired)('visitors', () => {
  let site: Site
  let browser: Browser
  let listeners: Listeners

  beforeAll(async () => {
    site = await Site.open()
    browser = await Browser.start()
    for (const word of ['one', 'two', 'three', 'four']) await site.store('hello', word, hello(word))
    expect(await apply('one')).toMatchObject({ exitCode: 0 })
    await site.routed('/hello/')
    listeners = new Listeners(NODES.map((id) => `${site.router(id)}/hello/`))
    browser.open(`${site.router('n1')}/hello/page`, site.directory)
    await until(() => browser.seen?.words.includes('one') === true)
  })

  afterAll(async () => {
    await listeners?.close()
    await browser?.close()
    await site.close()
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
      await work(reading)
      await sleep(500)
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
        const { instances } = await site.status('hello')
        process.kill(instances[0]?.pid ?? 0, 'SIGKILL')
        await until(() => listeners.cuts.length > 0)
        await until(async () =>
          (await site.status('hello')).instances.every(({ state }) => state === 'healthy'),
        )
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
    expect([listeners.unexplained, listeners.refusals]).toEqual([[], []])
  })

  test('a canary gets its share, and is promoted', async () => {
    await visited(async () => {
      const { exitCode, stdout } = await apply('three', '--canary', '20%')
      expect([exitCode, stdout]).toEqual([0, expect.stringContaining('gets 20% of the requests')])
    })
    const sum = ({ answers }: Traffic) => [...answers.values()].reduce((a, b) => a + b, 0)
    const answers = await visited((reading) => until(() => sum(reading) >= 1_000))
    const { two = 0, three = 0 } = Object.fromEntries(answers)
    console.log(`${three} of ${two + three} requests`)
    // Beyond it lies one run of ten thousand.
    expect(Math.abs(three / (two + three) - 0.2)).toBeLessThan(0.05)
    const later = await visited(async () => {
      expect(await site.run(['blueprint', 'promote', 'hello'])).toMatchObject({ exitCode: 0 })
    })
    expect(later.get('three')).toBeGreaterThan(0)
    expect([...(await visited(() => sleep(500))).keys()]).toEqual(['three'])
  })

  test('a canary outlives the node that leads its change, and is rolled back', async () => {
    await visited(async () => {
      expect(await apply('four', '--canary', '50%')).toMatchObject({ exitCode: 0 })
      await site.arena.node('n1').kill()
      await sleep(1_000)
      await site.arena.start()
      await sleep(3_000)
    })
    expect([...(await visited(() => sleep(1_000))).keys()].sort()).toEqual(['four', 'three'])
    await visited(async () => {
      expect(await site.run(['blueprint', 'rollback', 'hello'])).toMatchObject({ exitCode: 0 })
    })
    expect([...(await visited(() => sleep(500))).keys()]).toEqual(['three'])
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
        await sleep(12_000)
        await site.arena.start()
        await site.routed('/hello/')
      },
      { hasDeaths: true },
    )
    await untilAllListen()
    const others = listeners.refusals.filter((refusal) => !refusal.includes(site.router('n3')))
    expect(others).toEqual([])
    expect(browser.seen?.words).toEqual(['one', 'two', 'three', 'four'])
  })
})
