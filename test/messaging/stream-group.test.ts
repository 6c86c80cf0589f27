import { expect, onTestFinished, test } from 'vitest'
import { DEFAULT_POLICY } from '../../src/messaging/consumers/delivery.ts'
import { batchOf, got, World } from './fixture.ts'

test.each([1, 2, 3, 4, 5, 6])(
  'a back-off of %i ms that ends while a consumer looks for messages wakes it',
  async (backoffMs) => {
    const world = await World.open()
    onTestFinished(() => world.node.close())
    const broker = await world.takeOver()
    const topic = got(await broker.ensureTopic('events'))
    got(await topic.partitions[0].append(batchOf(['a'])))
    const group = broker.streamGroup(topic, 'g')
    const caller = { isGone: false, onGone: () => () => {} }
    const request = { max: 1, waitMs: 20_000, policy: { ...DEFAULT_POLICY, backoffMs }, caller }
    const [{ receipt }] = got(await group.receive(request))

    // Time passes between any two readings of the clock.
    const nowMs = world.timers.nowMs.bind(world.timers)
    let passedMs = 0
    world.timers.nowMs = () => nowMs() + passedMs++
    await group.nack([receipt])
    let again = []
    void group.receive(request).then((received) => {
      again = got(received)
    })
    await world.timers.advance(100)
    await world.timers.advance(100)
    await expect.poll(() => again).toMatchObject([{ attempt: 2 }])
  },
)
