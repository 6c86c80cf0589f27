/** Spring Boot with `@Cacheable` and Spring Session. Its blueprint requires caching, and nothing else is configured. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { missingMaven } from '../../system/clients/maven.ts'
import { springCacheJar } from '../../system/clients/spring.ts'
import { Site } from './site.ts'

const BLUEPRINT = `[blueprint]
min_healthy_time = 0
name = "prices"
requires = ["http-routing", "caching"]

[slices."com.example:prices:1.0"]
instances = 2
health = "/actuator/health"
start_timeout = "10m"

[routing]
"/prices/*" = "prices"
`

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(missing !== undefined && !isRequired)('Spring Boot with caches', () => {
  let site: Site
  let cookie = ''

  // Maven may have to fetch everything first, and two JVMs start at once.
  beforeAll(async () => {
    const jar = await springCacheJar()
    site = await Site.open(['n1'])
    writeFileSync(join(site.directory, 'prices.toml'), BLUEPRINT)
    const coordinates = ['--group', 'com.example', '--artifact', 'prices', '--version', '1.0']
    for (const command of [
      ['infra', 'install', 'caching'],
      ['deploy', jar, ...coordinates],
      ['blueprint', 'apply', 'prices.toml'],
    ]) {
      const { exitCode, stderr } = await site.run(command)
      expect(exitCode, stderr).toBe(0)
    }
    await site.routed('/prices/actuator/health')
  }, 600_000)

  beforeEach(() => {
    cookie = ''
  })
  afterAll(() => site?.close())

  async function ask(path: string): Promise<string> {
    const headers = { Cookie: cookie }
    const answer = await fetch(`${site.router('n1')}/prices${path}`, { headers })
    cookie = /SESSION=[^;]+/.exec(answer.headers.get('set-cookie') ?? '')?.[0] ?? cookie
    return `${answer.status} ${await answer.text()}`
  }

  test('the second call is answered from the cache, whoever answers', async () => {
    // The other test ends an instance.
    const states = async () => (await site.status('prices')).instances.map(({ state }) => state)
    await expect.poll(states, { timeout: 300_000 }).toEqual(['healthy', 'healthy'])
    const price = await ask('/price/tea')
    expect(price).toMatch(/^200 tea \S{36}$/)
    for (let count = 0; count < 10; count++) expect(await ask('/price/tea')).toBe(price)
    expect(await ask('/price/milk')).toMatch(/^200 milk/)
  })

  test('a session outlives the instance that made it', async () => {
    const first = await ask('/visit')
    expect(first).toMatch(/^200 visit 1 at \d+$/)
    process.kill(Number(first.split(' ').at(-1)), 'SIGKILL')
    const second = await ask('/visit')
    expect(second).toMatch(/^200 visit 2 at \d+$/)
    expect(second.split(' ').at(-1)).not.toBe(first.split(' ').at(-1))
  })
})
