/** Three real nodes scale a slice up and down while wrk sends requests. */
import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { NODES, Site, until } from './site.ts'
import { Traffic } from './traffic.ts'

/** Each request takes a while and no processor time, so the test does not depend on the machine. */
const SLOW = `import { createServer } from 'node:http'
  createServer((_, response) => setTimeout(() => response.end('done'), 200))
    .listen(process.env.PORT, process.env.HOST)`

const BLUEPRINT = `requires = ["http-routing"]
  [slices."com.acme:slow:1"]
  instances = { min = 1, max = 4, requests = 10, warm_up = "2s", cool_down = "6s" }
  memory = "128MB"
  [routing]
  "/shop/*" = "slow"`

test.skipIf(spawnSync('wrk', ['--version']).error !== undefined)(
  'a slice scales up under load and down after it, and no request fails',
  async () => {
    const site = await Site.open()
    onTestFinished(() => site.close())
    await site.store('slow', '1', SLOW)
    expect(await site.apply('shop', BLUEPRINT)).toMatchObject({ exitCode: 0 })
    await site.routed('/shop/')
    const urls = NODES.map((id) => `${site.router(id)}/shop/`)
    const healthy = async () =>
      (await site.instances('shop')).filter(({ state }) => state === 'healthy').length

    const traffic = new Traffic(urls.slice(0, 1))
    onTestFinished(async () => void (await traffic.end()))
    await until(async () => {
      const load = (url) => promisify(execFile)('wrk', ['-t1', '-c20', '-d8s', '-T30s', url])
      for (const { stdout } of await Promise.all(urls.map(load))) {
        expect(stdout).toMatch(/[1-9]\d* requests in/)
        expect(stdout).not.toMatch(/Socket errors|Non-2xx/)
      }
      return (await healthy()) === 4
    }, 240_000)
    await until(async () => (await site.instances('shop')).length === 1, 240_000)
    expect(await traffic.end()).toEqual([])

    const { stdout } = await site.run(['blueprint', 'status', 'shop'], { at: 'n3' })
    expect(stdout).toContain('slow 1 of 1 (scales from 1 to 4)')
    expect(stdout).toMatch(/slow +1 → 2 +.*\d+ requests.* 10 s/)
    expect(stdout).toMatch(/slow +2 → 1 +at most/)
  },
)
