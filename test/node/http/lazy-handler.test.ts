import { expect, onTestFinished, test, vi } from 'vitest'
import { lazyHandler } from '../../../src/node/http/lazy-handler.ts'

test('loads its code without a request, and creates one handler for all requests', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  onTestFinished(() => vi.useRealTimers())
  const events: string[] = []
  const handler = lazyHandler(
    async () => void events.push('load'),
    () => {
      events.push('create')
      return (exchange) => void events.push(exchange)
    },
  )
  expect(events).toEqual([])
  vi.advanceTimersByTime(2_000)
  expect(events).toEqual(['load'])
  await Promise.all([handler('first'), handler('second')])
  await handler('third')
  expect(events.filter((it) => it !== 'load')).toEqual(['create', 'first', 'second', 'third'])
})
