import { afterAll, beforeAll, expect, test } from 'vitest'
import { Place, type RawClient } from '../redis/place.ts'

/** A script, and the reply of Redis 7.0 to it, without the digest at the end of errors. */
export type Answer = readonly [source: string, reply: string]

/** Has the scripts run as clients run them. */
export function expectAnswers(answers: readonly Answer[]): void {
  const place = new Place()
  let client: RawClient
  beforeAll(async () => {
    await place.start()
    client = place.client()
  })
  afterAll(() => place.end())

  test.each(answers)('%s', async (source, reply) => {
    const answer = await client.ask('eval', source, '0')
    expect(answer.replace(/ script: [\da-f]{40}, on @user_script:\d+\.$/, '')).toBe(reply)
  })
}
