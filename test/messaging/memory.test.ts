import { beforeAll, describe, expect, test, vi } from 'vitest'
import { defineSlice } from '../../lib/slice/index.js'
import { queue, topic } from '../../lib/slice/messaging.js'
import { startSlices } from '../../lib/slice/test.js'
import { messagingConformance } from '../support/conformance/messaging.ts'

describe('in a unit test', () => {
  beforeAll(async () => (await startSlices({})).stop)

  messagingConformance()
})

test('idle waits for the messages that handlers send, and skips the back-off', async () => {
  const muted = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const [orders, shipped] = [queue('orders'), topic('shipped')]
  const ship = (id) => (id === 'bad' ? Promise.reject(new Error('no')) : shipped.publish(id))
  const warehouse = defineSlice({ start: () => orders.consume(ship, { backoff: '1h' }) })
  const slices = await startSlices({ warehouse })
  const seen = []
  await shipped.subscribe((id) => seen.push(id))
  await Promise.all([orders.send('a'), orders.send('bad')])
  await slices.idle()
  expect([seen, await orders.deadLetters()]).toMatchObject([['a'], [{ attempts: 5 }]])
  await slices.stop()
  muted.mockRestore()
})

test('outside a unit test, a blueprint that does not require messaging is told so', async () => {
  // Test files share this process, and another file may have left its slices running.
  await (await startSlices({})).stop()
  await expect(queue('orders').send(1)).rejects.toThrow('requires = ["messaging"]')
})
