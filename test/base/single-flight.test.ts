import { expect, test } from 'vitest'
import { SingleFlight } from '../../src/base/single-flight.ts'

test('whoever asks while it is being made shares the next one, also after a failure', async () => {
  const joined = new SingleFlight<number>()
  const ends: ((end: Promise<number>) => void)[] = []
  const ask = () => joined.run('a', () => new Promise((resolve) => ends.push(resolve)))
  const [first, second, third] = [ask(), ask(), ask()]
  expect(ends).toHaveLength(1)
  ends[0]?.(Promise.reject(new Error('the disk has failed')))
  await expect(first).rejects.toThrow('the disk has failed')
  await expect.poll(() => ends.length).toBe(2)
  ends[1]?.(Promise.resolve(2))
  expect(await Promise.all([second, third])).toEqual([2, 2])
  void ask()
  expect(ends).toHaveLength(3)
})
