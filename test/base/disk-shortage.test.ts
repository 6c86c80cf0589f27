import { expect, test } from 'vitest'
import { bytesToFree, majorityDisk } from '../../src/base/disk-shortage.ts'

const GiB = 2 ** 30

test.each([
  [1_000 * GiB, 5 * GiB],
  [40 * GiB, 2 * GiB],
  [4 * GiB, 0.75 * GiB],
  [GiB / 8, (3 * GiB) / 64],
])('a disk of %d bytes is short when less than %d are free', (totalBytes, freeBytes) => {
  expect(bytesToFree({ totalBytes, freeBytes })).toBe(0)
  expect(bytesToFree({ totalBytes, freeBytes: freeBytes - 1 })).toBe(1)
})

test.each([
  [[0], 5],
  [[0, 50], 0],
  [[0, 50, 50], 0],
  [[0, undefined, undefined], 0],
  [[50, 4, 0], 1],
  [[0, 0, 50, 50], 0],
  [[0, 0, 3, 50, undefined], 2],
])('members with %j GiB free have to free %d', (free, expected) => {
  const disks = free.map((it) =>
    it === undefined ? it : { freeBytes: it * GiB, totalBytes: 100 * GiB },
  )
  expect(bytesToFree(majorityDisk(disks))).toBe(expected * GiB)
})
