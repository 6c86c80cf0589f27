/**
 * Generates a large indexed node from a stopped node with one team. Every other team gets that
 * team's records, bodies, directories, claims and index entries under its own group.
 *
 * The result differs from an import in two ways. All teams' files have the same content, although
 * each file is stored separately. And LevelDB is written in key order, so it is fully compacted.
 */
import { cpSync, linkSync, mkdirSync, rmSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { text, utf8 } from '../../../src/base/bytes.ts'
import { SEARCH_SPACE } from '../../../src/base/stored-names.ts'
import { decodeEntry, encodeEntry } from '../../../src/cluster/map/entry.ts'
import { entryPrefix, tryParseEntryKey } from '../../../src/cluster/map/key.ts'
import { openReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { partitionOf } from '../../../src/cluster/map/partitioning.ts'
import { PARTITION_COUNT } from '../../../src/cluster/partition/index.ts'
import { bucketOf, CATALOG, shardKey } from '../../../src/maven/search/index-store.ts'
import { localDisk } from '../../../src/storage/disk.ts'
import { openLevelStore } from '../../../src/storage/level.disk.ts'
import { openStorage } from '../../../src/storage/storage.disk.ts'
import { openValueFiles } from '../../../src/storage/value-files.ts'
import { FILES_PER_TEAM } from './scale-data.ts'
import { readFill, writeFill } from './scale-fill.ts'

const TEAM = 'team0'
const TEAM_ARTIFACT = /com\/acme\/team0\/[^:]+/

/** In the index, a group with dots names a dependency, which stays the same in each copy. */
const TEAM_DIRECTORY = /team0(?=\/|$)/

/** A few megabytes. */
const ENTRIES_PER_COMMIT = 5_000

/** Entries that share a partition key. With `team`, their sort keys are renamed for that team. */
type Batch = {
  readonly space: string
  readonly partitionKey: string
  readonly entries: readonly { readonly sortKey: string; readonly value: Uint8Array }[]
  readonly team?: string
}

export async function copyTeams(from: string, to: string, teams: number): Promise<void> {
  const copiedFiles = (teams - 1) * FILES_PER_TEAM
  if (readFill(to).copiedFiles === copiedFiles) return
  const data = join(to, 'data')
  rmSync(to, { recursive: true, force: true })
  cpSync(join(from, 'data'), data, { recursive: true })
  const { stored, versions } = await takeEntries(data)
  const live = stored.flatMap((entry) => {
    const name = tryParseEntryKey(entry.key)
    const value = name && decodeEntry(entry.value).value
    return value ? { ...name, value } : []
  })
  const names = Array.from({ length: teams - 1 }, (_, at) => `team${at + 1}`)
  const batches = Map.groupBy([...copiesOf(live, names), ...catalogOf(live, names)], (it) =>
    partitionOf(it.space, it.partitionKey),
  )
  const originals = Map.groupBy(stored, ({ key }) =>
    tryParseEntryKey(key) ? Math.min(256 * key[1] + key[2], PARTITION_COUNT) : PARTITION_COUNT,
  )
  const storage = await open(data)
  // The last round has the keys that follow all strong partitions.
  for (let partition = 0; partition <= PARTITION_COUNT; partition++) {
    const values = new Map(originals.get(partition)?.map(({ key, value }) => [latin1(key), value]))
    const encoded = new Map<Uint8Array, Uint8Array>()
    for (const { space, partitionKey, entries, team } of batches.get(partition) ?? []) {
      const prefix = latin1(entryPrefix(partition, space, partitionKey))
      const pattern = space === SEARCH_SPACE ? TEAM_DIRECTORY : TEAM
      for (const { sortKey, value } of entries) {
        if (!encoded.has(value))
          encoded.set(value, encodeEntry({ version: versions.get(partition), value }))
        values.set(prefix + (team ? sortKey.replace(pattern, team) : sortKey), encoded.get(value))
      }
    }
    await writeInOrder(storage.engine, values)
    if (partition % 128 === 0) console.log(`copied ${partition} of ${PARTITION_COUNT} partitions`)
  }
  await storage.close()
  await markCollected(join(data, 'values'))
  writeFill(to, { ...readFill(from), copiedFiles })
}

/** Clones a stopped node into `parent`. LevelDB never changes its tables, so they are linked. */
export function cloneNode(directory: string, parent: string): string {
  const clone = join(parent, `${basename(directory)}-clone`)
  mkdirSync(clone)
  const canLink = statSync(directory).dev === statSync(clone).dev
  const filter = (source: string, target: string) => {
    const isLinked = canLink && source.endsWith('.ldb')
    if (isLinked) linkSync(source, target)
    return !isLinked
  }
  cpSync(directory, clone, { recursive: true, filter })
  return clone
}

function open(directory: string) {
  return openStorage({ disk: localDisk, directory, openStore: openLevelStore })
}

/** Empties the engine. Returns its entries, and the version of a real write to each partition. */
async function takeEntries(data: string) {
  const storage = await open(data)
  const map = await openReplicatedMap({ ...storage, self: 'node-1' })
  const keys = new Map<number, string>()
  for (let at = 0; keys.size < PARTITION_COUNT; at++)
    keys.set(partitionOf('tree', `unused${at}`), `unused${at}`)
  const writes = Array.from(keys, async ([partition, key]) => {
    const operations = [{ kind: 'delete', sortKey: key }]
    const written = await map.space('tree').write(key, operations, { requestId: key })
    return [partition, written.value.version] as const
  })
  const versions = new Map(await Promise.all(writes))
  await map.close()
  const everything = { gte: Uint8Array.of(0), lt: Uint8Array.of(255), limit: Infinity }
  const stored = await storage.engine.scan(everything)
  await storage.close()
  for (const name of ['engine', 'values']) rmSync(join(data, name), { recursive: true })
  return { stored, versions }
}

function* copiesOf(live, teams: readonly string[]): Generator<Batch> {
  const ofTeam = live.filter(({ space, partitionKey, sortKey }) =>
    space === SEARCH_SPACE ? TEAM_ARTIFACT.test(sortKey) : (partitionKey + sortKey).includes(TEAM),
  )
  const ownerOf = ({ space, partitionKey, sortKey }) =>
    space === SEARCH_SPACE ? TEAM_ARTIFACT.exec(sortKey)[0] : partitionKey
  for (const entries of Map.groupBy(ofTeam, (it) => `${it.space}:${ownerOf(it)}`).values()) {
    const [{ space }] = entries
    for (const team of teams) {
      const owner = ownerOf(entries[0]).replace(TEAM, team)
      yield { space, partitionKey: space === SEARCH_SPACE ? bucketOf(owner) : owner, entries, team }
    }
  }
}

/** Rebuilds the catalog, whose shards have a line for each of their artifacts. */
function* catalogOf(live, teams: readonly string[]): Generator<Batch> {
  const lines = live
    .filter(({ space, sortKey }) => space === SEARCH_SPACE && sortKey.startsWith(CATALOG))
    .flatMap(({ value }) => text(value).split('\n'))
  const ofTeam = lines.filter((line) => line.includes(TEAM))
  const copies = teams.flatMap((team) => ofTeam.map((line) => line.replaceAll(TEAM, team)))
  const shards = Map.groupBy([...lines, ...copies], (line) => {
    const [directory] = line.split('\t', 1)
    return `${bucketOf(directory)} ${shardKey(directory)}`
  })
  for (const [name, shard] of shards) {
    const [partitionKey, sortKey] = name.split(' ')
    const entries = [{ sortKey, value: utf8(shard.join('\n')) }]
    yield { space: SEARCH_SPACE, partitionKey, entries }
  }
}

/** Ascending keys spare LevelDB its compactions. */
async function writeInOrder(engine, values: ReadonlyMap<string, Uint8Array>): Promise<void> {
  const keys = [...values.keys()].sort()
  for (let at = 0; at < keys.length; at += ENTRIES_PER_COMMIT) {
    const operations = keys
      .slice(at, at + ENTRIES_PER_COMMIT)
      .map((key) => ({ kind: 'put', key: Buffer.from(key, 'latin1'), value: values.get(key) }))
    if (!(await engine.commit(operations)).ok) throw new Error('the disk is full')
  }
}

/** Records that the value files have no garbage. Otherwise each clone would search for some. */
async function markCollected(directory: string): Promise<void> {
  const values = await openValueFiles({ disk: localDisk, directory })
  values.markCollected()
  // The name of the next file holds that state.
  await values.append([Uint8Array.of(0)])
  await values.close()
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1')
}
