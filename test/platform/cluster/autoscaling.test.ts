/** Three real nodes scale a slice up and down while wrk sends requests. */
import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { including } from '../../cluster/status-summary.ts'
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

    const { slices, scalingDecisions } = await site.status('shop', 'n3')
    const autoscaling = { min: 1, max: 4 }
    expect(slices).toMatchObject([{ name: 'slow', wanted: 1, healthy: 1, autoscaling }])
    const reason = expect.stringMatching(/\d+ requests.* 10 s/)
    expect(scalingDecisions).toEqual(including({ slice: 'slow', from: 1, to: 2, reason }))
    expect(scalingDecisions).toEqual(including({ slice: 'slow', from: 2, to: 1, kind: 'down' }))
  },
)
