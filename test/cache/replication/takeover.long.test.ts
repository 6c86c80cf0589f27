import { expect, onTestFinished, test } from 'vitest'
import { Circle } from './circle.ts'

test.each([
  { count: 80, sizeBytes: 10_000 },
  { count: 1, sizeBytes: 800_000 },
])(
  'a new primary waits for a cache as long as it keeps coming: %o',
  async ({ count, sizeBytes }) => {
    const circle = await new Circle().start('a', 'b', 'c')
    onTestFinished(() => circle.end())
    await circle.settled()
    const [first = '', second = '', last = ''] = circle.holdersOf('default/prices', 3)
    const client = circle.client(first)
    await client.ask(
      'aether.open',
      'prices',
      '{"replicas":3,"writeQuorum":2}',
      'com.acme:shop',
      '1',
    )
    await client.ask('select', 'prices')
    await circle.settled()
    await circle.cut(first, second)
    // Eight seconds at least for all entries.
    await circle.throttle(last, second, 1_000)
    for (let key = 0; key < count; key++) {
      expect(await client.ask('set', `${key}`, 'x'.repeat(sizeBytes))).toBe('+OK')
    }
    await circle.kill(first)
    await expect.poll(() => circle.leaderOf('default/prices'), { timeout: 120_000 }).toBe(second)
    expect(circle.members.get(second)?.caches.find('default/prices')?.engine.count).toBe(count)
  },
)
