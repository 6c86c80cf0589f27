/** Decides whether a server or a backup has more than a new server and its first accounts. */
import type { BackupDirectory } from '../../backup/directory.driver.ts'
import { type Backup, byPartitionKey, type Entry } from '../../backup/index.ts'
import { text } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import type { PartitionId } from '../../base/ids.ts'
import { JAVA_LIBRARY, LIBRARY_DEPLOY } from '../../base/java-library.ts'
import { INFRA_REPOSITORY } from '../../base/names.ts'
import { CLAIM_SPACE, DOWNLOAD_SPACE, FILE_SPACE, USER_SPACE } from '../../base/stored-names.ts'
import { LAST_USE_SPACE } from '../access/last-use.ts'
import { type BackupParts, PARTITION_CONCURRENCY, spacesOf, unwrap } from './cluster-access.ts'
import { isAllowedInEmptyCluster } from './control-keys.ts'

/** Describes the first data found on the server. Returns undefined if the server is empty. */
export async function findData(parts: BackupParts): Promise<string | undefined> {
  const { control, transfer } = parts
  const setting = unwrap(await control.list('')).find(({ key }) => !isAllowedInEmptyCluster(key))
  if (setting !== undefined) return setting.key
  let found: Entry | undefined
  const partitions = Array.from({ length: transfer.partitionCount }, (_, index) => index)
  await concurrently(partitions, PARTITION_CONCURRENCY, async (partition) => {
    if (found !== undefined) return
    const entry = await findRecord(parts, partition as PartitionId)
    found ??= entry
  })
  return found && `${found.space} of ${found.partitionKey}`
}

async function findRecord(parts: BackupParts, partition: PartitionId): Promise<Entry | undefined> {
  const { map } = parts.transfer
  if (unwrap(await map.cursor(partition)) === '') return undefined
  const query = { ...spacesOf('records', parts), since: undefined }
  let after: string | undefined
  for (;;) {
    const page = unwrap(await map.page(partition, { ...query, after }))
    const found = page?.entries.find(isData)
    // A missing page means that the primary has changed, so the scan restarts from the beginning.
    const isLastPage = page !== undefined && page.next === undefined
    if (found !== undefined || isLastPage) return found
    after = page?.next
  }
}

/** Reports whether a backup is known to have no artifacts or application data. */
export async function isEmptyBackup(directory: BackupDirectory, backup: Backup): Promise<boolean> {
  for (const section of backup.sections.records) {
    const entries = await directory.readSection(section)
    if (!entries.ok || byPartitionKey(entries.value).flat().some(isData)) return false
  }
  return true
}

function isData(entry: Entry): boolean {
  return entry.space !== USER_SPACE && !isWrittenByNodes(entry)
}

/**
 * Reports whether nodes write the entry automatically. A new cluster stores its bundled services in
 * the repository `infra` and the Java library in `releases`, claims both, records that it has
 * derived all claims, counts downloads, and keeps an audit log.
 */
function isWrittenByNodes(entry: Entry): boolean {
  const { space, partitionKey } = entry
  if (space === FILE_SPACE) {
    // Event and removal entries only record the history of files.
    if (/^(?:event|removal):/.test(entry.sortKey)) return true
    return partitionKey.startsWith(`${INFRA_REPOSITORY}/`) || isBundledLibraryEntry(entry)
  }
  if (space === CLAIM_SPACE) return partitionKey === 'derivation' || isBuiltInClaim(entry)
  if (space === LAST_USE_SPACE || space === DOWNLOAD_SPACE) return true
  return space === 'audit' || (space === 'platform' && partitionKey.startsWith('audit '))
}

function isBuiltInClaim({ sortKey, value }: Entry): boolean {
  const { groupId, artifactId } = JAVA_LIBRARY
  if (sortKey === groupId || sortKey === `${groupId}:${artifactId}`) return true
  const { repository } = JSON.parse(text(value)) as { readonly repository: string }
  return repository === INFRA_REPOSITORY
}

/**
 * Reports whether the entry belongs to the bundled Java library. Sort keys with a colon hold file
 * bodies, markers and trash. All other sort keys hold file records.
 */
function isBundledLibraryEntry({ partitionKey, sortKey, value }: Entry): boolean {
  if (partitionKey !== `${LIBRARY_DEPLOY.repository}/${JAVA_LIBRARY.directory}`) return false
  if (sortKey.includes(':')) return true
  const { publisher } = JSON.parse(text(value)) as { readonly publisher?: string }
  return publisher === LIBRARY_DEPLOY.publisher
}
