import { expect, onTestFinished, test } from 'vitest'
import { Administration } from '../../../src/cache/control/administration.driver.ts'
import { Circle } from './circle.ts'

test('a cache on a node that does not answer is unavailable, not absent', async () => {
  const circle = new Circle()
  onTestFinished(() => circle.end())
  await (await circle.start('a', 'b', 'c')).settled()
  await circle.client('a').ask('set', 'key', 'value')
  const leader = circle.leaderOf('default/0')
  const [asked, third] = ['a', 'b', 'c'].filter((name) => name !== leader)
  const { caches, group } = circle.members.get(asked)
  const administration = new Administration(caches, () => group)
  const expectUnavailable = async () => {
    await expect
      .poll(() => administration.list(), { timeout: 10_000 })
      .toEqual({ caches: [], silent: [leader] })
    for (const found of [await administration.stats('0'), await administration.clear('0')]) {
      expect(found.error).toMatchObject({
        kind: 'unavailable',
        detail: expect.stringContaining(` ${leader} `),
      })
    }
  }

  await circle.cut(asked, leader)
  await expectUnavailable()
  circle.mend()
  await expect
    .poll(async () => (await administration.stats('0')).ok, { timeout: 10_000 })
    .toBe(true)

  // The leader still answers, but no longer knows what it leads.
  await circle.cut(leader, asked)
  await circle.cut(leader, third)
  await expectUnavailable()
})
