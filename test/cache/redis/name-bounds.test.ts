import { expect, onTestFinished, test } from 'vitest'
import { Place } from './place.ts'

test('an empty BYLEX bound is refused in a transaction', async () => {
  const place = await new Place().start()
  onTestFinished(() => place.end())
  const client = place.client()
  await client.ask('zadd', 'k', '0', 'a')
  await client.ask('multi')
  await client.ask('zremrangebylex', 'k', '', '[z')
  expect(await client.ask('exec')).toBe('*1 -ERR min or max not valid string range item')
  expect(await client.ask('zcard', 'k')).toBe(':1')
})
