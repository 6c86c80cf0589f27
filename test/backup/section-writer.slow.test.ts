import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Section, UPDATES_MAX } from '../../src/backup/contents.ts'
import { BackupDirectory, hashObject } from '../../src/backup/directory.driver.ts'
import { byPartitionKey, deletionOf, type Entry, encodePage } from '../../src/backup/page.ts'
import { SectionWriter } from '../../src/backup/section-writer.driver.ts'
import { DiskStorage } from '../../src/backup/storage.disk.ts'
import { crc32 } from '../../src/base/hash.ts'
import { rounds, seeds } from '../support/fixture/seed.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { seededBytes, seededRandom } from '../support/twin/random.ts'

/** A partition, and its section in the latest backup. */
class Partition {
  readonly entries = new Map<string, Entry>()
  readonly directory = new BackupDirectory(new DiskStorage(temporaryDirectory()))
  section: Section | undefined
  addedBytes = 0
  #seq = 0

  put(sortKey: string, sizeBytes: number, seq = ++this.#seq): Entry {
    const key = { space: 's', partitionKey: 'p', sortKey }
    const value = seededBytes(++this.#seq, sizeBytes)
    const entry = { ...key, isEventual: false, version: { epoch: 1, seq }, value }
    this.entries.set(sortKey, entry)
    return entry
  }

  async store(bytes: Uint8Array) {
    const digest = await hashObject(bytes)
    await this.directory.writeObject(digest, bytes)
    this.addedBytes += bytes.length
    return digest
  }

  async readWhole(): Promise<void> {
    await this.directory.prepare()
    this.addedBytes = 0
    const writer = new SectionWriter(this.directory, (bytes) => this.store(bytes), false)
    if (this.section !== undefined) await writer.compareWith(this.section)
    const sorted = [...this.entries.keys()].sort().map((key) => this.entries.get(key))
    for (let at = 0; at < sorted.length; at += 20) {
      await writer.add(encodePage(sorted.slice(at, at + 20)))
    }
    this.section = { partition: 0, cursor: 'c', ...(await writer.finish()) }
  }

  async stored(): Promise<Entry[]> {
    return (await this.directory.readSection(this.section)).value
  }

  async expectRestorable(): Promise<void> {
    const describe = (entries: Iterable<Entry>) =>
      Array.from(entries, (it) => `${it.sortKey} ${it.version.seq} ${crc32(it.value)}`).sort()
    const restored = byPartitionKey(await this.stored()).flat()
    expect(describe(restored)).toEqual(describe(this.entries.values()))
  }
}

async function filledPartition(): Promise<Partition> {
  const partition = new Partition()
  for (let at = 100; at < 300; at++) partition.put(`${at}`, 10_000)
  await partition.readWhole()
  return partition
}

test('insertions all over a partition add only their own bytes', async () => {
  const partition = await filledPartition()
  for (let at = 100; at < 300; at += 20) partition.put(`${at}+`, 1_000)
  await partition.readWhole()
  expect(partition.addedBytes).toBeLessThan(11_000)
  await partition.expectRestorable()
})

test('a deletion rewrites only the page that had the entry', async () => {
  const partition = await filledPartition()
  partition.entries.delete('150')
  await partition.readWhole()
  expect(partition.addedBytes).toBeLessThan(20 * 10_000)
  await partition.expectRestorable()
})

test('a replaced value leaves after a number of whole reads, for the price of one page', async () => {
  const partition = await filledPartition()
  const valuesOf150 = async () => (await partition.stored()).filter((it) => it.sortKey === '150')
  partition.put('150', 100)
  for (let count = 0; count < UPDATES_MAX; count++) {
    await partition.readWhole()
    expect(partition.addedBytes).toBeLessThan(1_000)
  }
  await partition.readWhole()
  expect(await valuesOf150()).toHaveLength(1)
  expect(partition.addedBytes).toBeLessThan(20 * 10_000)
  expect(partition.section.updates).toBe(0)
  await partition.expectRestorable()
})

test('an entry with its old version and a new value is written, as after a restore', async () => {
  const partition = await filledPartition()
  partition.put('150', 10_000, partition.entries.get('150').version.seq)
  await partition.readWhole()
  await partition.expectRestorable()
})

test('the entries of a damaged page are written again', async () => {
  const partition = await filledPartition()
  const digest = partition.section.pages[3]
  writeFileSync(join(partition.directory.path, 'objects', digest.slice(0, 2), digest), 'damaged')
  await partition.readWhole()
  await partition.expectRestorable()
})

test.each(seeds(rounds(3, 15)))(
  'any mix of updates and whole reads restores the partition, and stays small (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    const below = (count: number) => Math.floor(random() * count)
    const partition = new Partition()
    await partition.readWhole()
    for (let round = 0; round < 60; round++) {
      const keys = new Set(Array.from({ length: below(12) }, () => `${below(80)}`))
      const deleteShare = random() < 0.3 ? 0.5 : 0
      const changes = [...keys].map((sortKey) => {
        if (random() >= deleteShare) return partition.put(sortKey, below(2) * below(60_000))
        partition.entries.delete(sortKey)
        return deletionOf({ space: 's', partitionKey: 'p', sortKey })
      })
      if (random() < 0.5) {
        const pages = [...partition.section.pages, await partition.store(encodePage(changes))]
        partition.section = { ...partition.section, pages }
      } else {
        await partition.readWhole()
        const values = (await partition.stored()).filter(({ isDeleted }) => !isDeleted)
        expect(values.filter(({ sortKey }) => !partition.entries.has(sortKey))).toEqual([])
        if (partition.section.updates === 0) expect(values).toHaveLength(partition.entries.size)
        const liveBytes = encodePage([...partition.entries.values()]).length
        expect(partition.section.sizeBytes).toBeLessThanOrEqual(2 * liveBytes)
        expect(partition.section.pages.length).toBeLessThanOrEqual(10 + liveBytes / 65_536)
      }
      await partition.expectRestorable()
    }
  },
)
