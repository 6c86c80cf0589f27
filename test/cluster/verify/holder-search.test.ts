import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { HolderSearch } from '../../../src/cluster/verify/holder-search.driver.ts'

const blob = 'ab'.repeat(32)

test('a failed search runs again, and a successful search is reused', async () => {
  let scans = 0
  const map = {
    partitionsWith: async () => [0],
    async *entriesHere() {
      scans++
      if (scans === 1) throw new Error('too many open files')
      yield { partitionKey: 'p', sortKey: 's', value: utf8(blob) }
    },
  }
  const search = new HolderSearch(map, { leads: () => true })
  const { signal } = new AbortController()
  const find = () => search.find({ spaces: ['artifacts'], blobs: [blob] }, signal)
  await expect(find()).rejects.toThrow('too many open files')
  const holders = [{ space: 'artifacts', partitionKey: 'p', sortKey: 's', blob }]
  expect(await find()).toEqual({ holders, isComplete: true })
  await find()
  expect(scans).toBe(2)
})
