/** Spring Boot with `KafkaTemplate` and `@KafkaListener`. Its blueprint requires messaging, and nothing else is configured. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { missingMaven } from '../../system/clients/maven.ts'
import { springKafkaJar } from '../../system/clients/spring.ts'
import { Site } from './site.ts'

const BLUEPRINT = `requires = ["http-routing", "messaging"]

[slices."com.example:orders:1.0"]
health = "/heard"
start_timeout = "10m"

[routing]
"/orders/*" = "orders"
`

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(missingMaven() !== undefined && !isRequired)('Spring Boot with Kafka', () => {
  let site: Site

  // Maven may have to fetch everything first.
  beforeAll(async () => {
    const jar = await springKafkaJar()
    site = await Site.open(['n1'])
    const coordinates = ['--group', 'com.example', '--artifact', 'orders', '--version', '1.0']
    for (const { exitCode, stderr } of [
      await site.run(['infra', 'install', 'messaging']),
      await site.run(['deploy', jar, ...coordinates]),
      await site.apply('orders', BLUEPRINT),
    ]) {
      expect(exitCode, stderr).toBe(0)
    }
    await site.routed('/orders/heard')
  }, 600_000)

  afterAll(() => site?.close())

  test('the listener hears what the template sends, in order', async () => {
    const url = `${site.router('n1')}/orders`
    const items = ['tea', 'milk', 'sugar']
    for (const [offset, item] of items.entries()) {
      const placed = await fetch(`${url}/${item}`, { method: 'POST' })
      expect(await placed.text()).toMatch(new RegExp(`^placed-[0-2]@${offset}$`))
    }
    const heard = async () => (await fetch(`${url}/heard`)).json()
    await expect.poll(heard, { timeout: 120_000 }).toEqual(items)
  })
})
