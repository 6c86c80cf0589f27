/**
 * Completes the restore of a damaged backup. It rebuilds what the intact file records imply, and
 * names what is lost.
 */
import * as z from 'zod'
import type { BackupDirectory } from '../../backup/directory.driver.ts'
import { type Backup, byPartitionKey, type Entry, Reference, Sha256 } from '../../backup/index.ts'
import type { BackupRestore } from '../../backup/restore.driver.ts'
import { text } from '../../base/bytes.ts'
import { parseJson } from '../../base/json.ts'
import { BODY_PREFIX, DIRECTORY_SPACE, FILE_SPACE } from '../../base/stored-names.ts'
import { partitionOf } from '../../cluster/map/index.ts'
import { fileOfRecord } from './record-name.ts'

export type Losses = {
  /** Files whose content is lost, as `<repository>/<path>`. */
  readonly missing: readonly string[]
  /** Artifact directories and other records that may have had changes in a damaged page. */
  readonly outdated: readonly string[]
}

/** The fields of a file record that locate the file's content. */
const FileRecord = z.object({
  inline: z.boolean(),
  sums: z.object({ sha256: Sha256 }),
  reference: Reference.optional(),
})

/** Repairs the restored data. Call it before the restore is finished. */
export async function repairDamage(
  directory: BackupDirectory,
  { sections }: Backup,
  restore: BackupRestore,
): Promise<Losses> {
  const listed = new Set<string>()
  for (const section of sections.directories) {
    const { entries } = await directory.readIntactPages(section)
    for (const entry of byPartitionKey(entries).flat()) {
      if (entry.sortKey.endsWith('/')) listed.add(pathOf(entry))
    }
  }
  const missing: string[] = []
  const outdated = new Set<string>()
  const damagedPartitions = new Set<number>()
  for (const section of sections.records) {
    const { entries, damage } = await directory.readIntactPages(section)
    if (damage.length > 0) {
      damagedPartitions.add(section.partition)
      for (const entry of entries) outdated.add(nameOfPartitionKey(entry))
    }
    for (const group of byPartitionKey(entries)) {
      const file = group.find((entry) => fileOfRecord(entry) !== undefined)
      if (file === undefined) continue
      await restore.putEntries(directoriesOf(file).filter((entry) => !listed.has(pathOf(entry))))
      for (const name of await recoverContent(group, restore)) missing.push(name)
    }
  }
  // Only the directory tree names an artifact whose records are all lost.
  for (const path of listed) {
    if (damagedPartitions.has(partitionOf(FILE_SPACE, path))) outdated.add(path)
  }
  return { missing: missing.sort(), outdated: [...outdated].sort() }
}

/** Recovers the blobs of one artifact's files, and returns the files that have no content. */
async function recoverContent(
  entries: readonly Entry[],
  restore: BackupRestore,
): Promise<string[]> {
  const files = entries.flatMap((entry) => {
    const name = fileOfRecord(entry)
    if (name === undefined || entry.sortKey.startsWith(BODY_PREFIX)) return []
    const record = FileRecord.safeParse(parseJson(text(entry.value))).data
    return record ? { ...record, name, bodyKey: BODY_PREFIX + entry.sortKey } : []
  })
  const blobs = files
    .filter(({ inline }) => !inline)
    .map(({ sums, reference }) => ({
      digest: sums.sha256,
      references: reference ? [reference] : [],
    }))
  const lost = await restore.recoverBlobs(blobs)
  const keys = new Set(entries.map(({ sortKey }) => sortKey))
  return files
    .filter(({ inline, bodyKey, sums }) => (inline ? !keys.has(bodyKey) : lost.has(sums.sha256)))
    .map(({ name }) => name)
}

/** Returns the directory entries that lead to a file's artifact. */
function directoriesOf({ partitionKey, version }: Entry): Entry[] {
  const [repository, ...names] = partitionKey.split('/').filter((name) => name !== '')
  return names.map((name, depth) => ({
    space: DIRECTORY_SPACE,
    isEventual: false,
    partitionKey: `${repository}/${names.slice(0, depth).join('/')}`,
    sortKey: `${name}/`,
    version,
    value: new Uint8Array(),
  }))
}

/** Returns `<repository>/<directory>` for a directory entry. */
function pathOf({ partitionKey, sortKey }: Entry): string {
  return `${partitionKey.replace(/\/$/, '')}/${sortKey.slice(0, -1)}`
}

function nameOfPartitionKey({ space, partitionKey }: Entry): string {
  return space === FILE_SPACE ? partitionKey : `records ${space} ${partitionKey}`
}
