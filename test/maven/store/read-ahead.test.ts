import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { err, ok } from '../../../src/base/result.ts'
import { flatMapAhead, mapAhead, walkAllDirectories } from '../../../src/maven/store/read-ahead.ts'
import { walkDirectories } from '../../../src/maven/store/walk.ts'
import { openLifecycle } from '../lifecycle-fixture.ts'

const NUMBERS = Array.from({ length: 50 }, (_, at) => ok(at))

/** Reads that end in another order than they began. */
function slowReads(outcomeOf = ok) {
  const count = { running: 0, most: 0 }
  const read = async (value) => {
    count.most = Math.max(count.most, ++count.running)
    for (let turn = 0; turn < 1 + ((value * 7) % 5); turn++) await setImmediate()
    count.running -= 1
    return outcomeOf(value)
  }
  return { count, read }
}

test('gives results in their order, with a few reads under way', async () => {
  const { count, read } = slowReads()
  expect(await Array.fromAsync(mapAhead(NUMBERS, read))).toEqual(NUMBERS)
  expect(count.most).toBeGreaterThan(1)
  expect(count.most).toBeLessThan(10)
})

test.each([3, 47])('ends with the refusal of read %i, and leaves no read running', async (at) => {
  const { count, read } = slowReads((value) => (value === at ? err('refused') : ok(value)))
  const results = await Array.fromAsync(mapAhead(NUMBERS, read))
  expect(results).toEqual([...NUMBERS.slice(0, at), err('refused')])
  expect(count.running).toBe(0)
})

test('passes on the first rejection, although later reads reject too', async () => {
  const { count, read } = slowReads((value) => (value < 3 ? ok(value) : Promise.reject(value)))
  await expect(Array.fromAsync(mapAhead(NUMBERS, read))).rejects.toBe(3)
  expect(count.running).toBe(0)
})

test('reads only the first value of the streams that follow', async () => {
  const produced = []
  async function* open(value) {
    for (const part of ['a', 'b']) {
      produced.push(`${value}${part}`)
      yield ok(`${value}${part}`)
    }
  }
  const all = flatMapAhead(NUMBERS.slice(0, 3), open)
  expect((await all.next()).value).toEqual(ok('0a'))
  expect(produced).toEqual(['0a', '1a', '2a'])
  expect(await Array.fromAsync(all)).toEqual(['0b', '1a', '1b', '2a', '2b'].map(ok))
})

test('walks the directories in the order of a walk without reads ahead', async () => {
  const { tree } = await openLifecycle()
  const names = Array.from({ length: 40 }, (_, at) => `g${at % 2}/a${at % 13}/b${at}`)
  await Promise.all(names.map((name) => tree.add('r', name)))
  const expected = await Array.fromAsync(walkDirectories(tree, 'r', ''))
  const listed = await Array.fromAsync(walkAllDirectories(tree, 'r'))
  expect(listed.map(({ value }) => ok(value.artifactDirectory))).toEqual(expected)
  expect(listed[0].value.subdirectories).toEqual(['g0', 'g1'])
})
