import { assert } from '../../base/assert.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { hasMetConflict } from '../../base/retry-on-conflict.ts'
import type { AuditEvent } from '../../slice/index.ts'
import { isRelease, type LayoutPath } from '../model/layout.ts'
import { fitsXml } from '../model/metadata/xml-characters.ts'
import { invalid, type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { checkDeploy } from '../policy/access/writable.ts'
import type { Claims } from '../policy/claims/claims.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { DownloadCounter } from '../policy/usage/download-counter.ts'
import {
  checkVersionPolicy,
  type HostedRepository,
  isStage,
  type Member,
  type Repositories,
} from '../repositories/repository.ts'
import type { Source } from '../store/content.ts'
import { type Amount, addAmounts, NOTHING } from '../store/entry-move.ts'
import type { LocationIndex } from '../store/location-index.ts'
import { partitionKeyOf, recordKeyOf } from '../store/partition-key.ts'
import { type FileRecord, isQuarantined, reservationKey, type Sums } from '../store/record.ts'
import { recordOperations } from '../store/record-operations.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import type { Withdrawals } from '../store/withdrawals.ts'
import type { Accounting } from './accounting.ts'
import { type Actor, ADMISSION_RULES, type AdmissionEntryPoint } from './entry-points.ts'
import { type ChangedFiles, fileEvent, versionEvent } from './events.ts'
import { GroupConflicts } from './group-conflicts.ts'
import type { AuditedWrite, Outbox } from './outbox.ts'
import type { ModuleKey, Reservations } from './reservations.ts'

export type AdmissionParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly claims: Claims
  readonly locations: LocationIndex
  readonly policy: DownloadPolicy
  readonly accounting: Accounting
  readonly outbox: Outbox
  readonly reservations: Reservations
  readonly withdrawals: Withdrawals
  readonly counter: Pick<DownloadCounter, 'noteUse' | 'mayBeUsed'>
}

/** The actor that adds files, and the repository that receives them. */
export type Destination = {
  readonly actor: Actor<AdmissionEntryPoint>
  readonly repository: Member
}

export type NewFile = {
  readonly layout: LayoutPath
  readonly record: Pick<FileRecord, 'sizeBytes' | 'sums' | 'origin' | 'imported' | 'isBuilt'>
  readonly replaces?: FileRecord | undefined
  /** Set if the write moves the replaced record to the trash, with its blob reference. */
  readonly keepsReplacedBlob?: boolean | undefined
}

/** One atomic write to the records of an artifact. */
export type AdmittedWrite = {
  readonly artifactDirectory: string
  readonly files: readonly NewFile[]
  /** Builds the operations just before the write, so that only one write's bodies are in memory. */
  readonly operations: () => Promise<Result<readonly MapOperation[], Refusal>>
  /** Called if the write has happened or may have happened. Records may then refer to its blobs. */
  readonly onRecorded?: (outcome: 'written' | 'unknown') => unknown
}

export type AdmissionRequest = Destination & {
  /**
   * Writes in execution order. Put the files by which builds find the version into the last write.
   */
  readonly writes: readonly AdmittedWrite[]
  /** Data for the audit event. Required if the entry point audits whole versions. */
  readonly summary?: ChangedFiles & { readonly note: string }
  readonly writer?: AuditedWrite['writer']
}

/**
 * Result of an admission. `conflict` means that a write condition failed: the caller may read the
 * records again, and retry the remaining writes.
 */
export type Admitted = Result<'written' | 'conflict', Refusal>

/**
 * Maximum operations in one admitted write. It leaves room for the two operations that `Admission`
 * adds: the audit events, and the check that no publication has reserved the module.
 */
export const ADMITTED_OPERATIONS_MAX = OPERATIONS_MAX - 2

/** The single step through which files enter a repository, from every entry point. */
export class Admission {
  readonly #parts: AdmissionParts
  readonly #groupConflicts: GroupConflicts

  constructor(parts: AdmissionParts) {
    this.#parts = parts
    this.#groupConflicts = new GroupConflicts(parts)
  }

  /**
   * Checks permissions, read-only mode, version policy and blocks for one file. `admit` repeats
   * these checks, so callers use this only to reject early, such as before a body is sent.
   */
  check(
    { actor, repository }: Destination,
    layout: LayoutPath,
    sums?: Partial<Sums>,
  ): Result<void, Refusal> {
    const { repositories, policy } = this.#parts
    const { needsDeployPermission, obeysBlocks } = ADMISSION_RULES[actor.entryPoint]
    if (needsDeployPermission) {
      const denied = checkDeploy(actor.principal, repository, layout)
      if (denied !== undefined) return err(denied)
    }
    if (layout.kind === 'artifact' && !fitsXml(layout.path)) {
      return invalid('Coordinates cannot contain U+FFFE or U+FFFF, which XML does not allow.')
    }
    if (repository.type === 'hosted') {
      // A node cannot run without its own services.
      const readOnly = actor.entryPoint !== 'server' && repositories.checkChangeable(repository)
      if (readOnly) return err(readOnly)
      const allowed = checkVersionPolicy(repository, layout)
      if (!allowed.ok) return allowed
    }
    const blocked = obeysBlocks ? policy.checkBlocks(layout, sums) : undefined
    return blocked === undefined ? ok(undefined) : err(blocked)
  }

  /** Returns an error for each file that would change a release in a group. */
  async findGroupConflicts(
    { actor, repository }: Destination,
    files: readonly NewFile[],
  ): Promise<Result<readonly Refusal[], Refusal>> {
    const conflicts: Refusal[] = []
    // A node cannot run without its own services.
    if (repository.type !== 'hosted' || actor.entryPoint === 'server') return ok(conflicts)
    for (const { layout, record, replaces } of files) {
      if (replaces?.sums.sha256 === record.sums.sha256 && !isQuarantined(replaces)) continue
      const found = await this.#groupConflicts.find(actor, repository, layout, record)
      if (!found.ok) return found
      if (found.value !== undefined) conflicts.push(found.value)
    }
    return ok(conflicts)
  }

  /** Checks the quota early, as `check` does for the other rules. */
  checkQuota(repository: Member, bytes: number): Promise<Result<void, Refusal>> {
    return this.#parts.accounting.check(repository, bytes)
  }

  /**
   * Writes the files. All files are checked and their quota is reserved before the first write. A
   * conflict, a running publication or a storage error can still stop the request between two
   * writes.
   */
  async admit(request: AdmissionRequest): Promise<Admitted> {
    const { accounting } = this.#parts
    const { repository, writes } = request
    const files = writes.flatMap((write) => write.files)
    for (const { layout, record } of files) {
      const allowed = this.check(request, layout, record.sums)
      if (!allowed.ok) return allowed
      const isDeployed = record.origin === undefined
      const isHosted = repository.type === 'hosted'
      if (isDeployed !== isHosted) return err(wrongRepositoryType(repository, layout))
    }
    const conflicts = await this.findGroupConflicts(request, files)
    if (!conflicts.ok) return conflicts
    if (conflicts.value[0] !== undefined) return err(conflicts.value[0])
    const reserved = await accounting.reserve(repository, growthOf(writes))
    if (!reserved.ok) return reserved
    for (const [at, write] of writes.entries()) {
      const operations = await this.#prepare(request, write)
      if (!operations.ok) {
        await accounting.settle(repository, NOTHING, growthOf(writes.slice(at)))
        return operations
      }
      const written = await this.#writeUnlessReserved(request, write, operations.value)
      if (written.ok && written.value === 'written') continue
      // The failed write settles its own quota, so only the quota of the later writes is released.
      await accounting.settle(repository, NOTHING, growthOf(writes.slice(at + 1)))
      return written
    }
    return ok('written')
  }

  /**
   * Writes the files of a committed publication. No rule is checked, because the publication has
   * checked the rules, and already holds the reservations and the quota.
   */
  async admitDecided(
    request: AdmissionRequest & { repository: HostedRepository },
  ): Promise<Admitted> {
    // Omit the quota, so that the writes do not change the usage total again.
    const { quota: _, ...repository } = request.repository
    const prepaid = { ...request, repository }
    for (const write of request.writes) {
      const operations = await this.#prepare(prepaid, write)
      if (!operations.ok) return operations
      const written = await this.#write(prepaid, write, operations.value)
      if (!written.ok || written.value === 'conflict') return written
    }
    return ok('written')
  }

  /**
   * Admits one copy of an upstream file. Releases its blob if the record was certainly not written.
   */
  async admitCopy(
    destination: Destination,
    { layout, record, source, existing }: Copy,
  ): Promise<Admitted> {
    const place = recordKeyOf(destination.repository.name, layout)
    const write = {
      artifactDirectory: layout.artifactDirectory,
      files: [{ layout, record, replaces: existing?.record }],
      operations: async () => ok(recordOperations(place, record, source, existing)),
    }
    const admitted = await this.admit({ ...destination, writes: [write] })
    const mayBeRecorded = admitted.ok
      ? admitted.value === 'written'
      : admitted.error.kind === 'outcome-unknown'
    if (!mayBeRecorded) await this.#parts.store.release(record)
    return !admitted.ok && hasMetConflict(admitted.error) ? ok('conflict') : admitted
  }

  /**
   * Stores the directory in the tree, the claims of hosted files, and which repository has the
   * artifact's releases. This precedes the records, so that a crash cannot leave a record without
   * these entries. Returns the write's operations.
   */
  async #prepare(
    { actor, repository }: AdmissionRequest,
    write: AdmittedWrite,
  ): Promise<Result<readonly MapOperation[], Refusal>> {
    const { tree, claims, locations, store } = this.#parts
    const toClaim = repository.type === 'hosted' ? write.files : []
    const hasRelease = !isStage(repository) && write.files.some(({ layout }) => isRelease(layout))
    const [added, claimed, located] = await Promise.all([
      tree.add(repository.name, write.artifactDirectory),
      claims.make(toClaim, { repository: repository.name, by: actor.name, timeMs: store.nowMs() }),
      hasRelease ? locations.add(repository.name, write.artifactDirectory) : ok(undefined),
    ])
    if (!added.ok) return added
    if (!located.ok) return located
    if (!claimed.ok) return claimed
    return write.operations()
  }

  /**
   * Writes unless a publication has reserved the module. The check is a condition of the write, so
   * it costs an extra read only after a conflict.
   */
  async #writeUnlessReserved(
    request: AdmissionRequest,
    write: AdmittedWrite,
    operations: readonly MapOperation[],
  ): Promise<Admitted> {
    const module = reservableModuleOf(request.repository, write)
    if (module === undefined) return this.#write(request, write, operations)
    const sortKey = reservationKey(module)
    const notReserved = { kind: 'check', sortKey, condition: 'absent' } as const
    const written = await this.#write(request, write, [...operations, notReserved])
    if (!written.ok || written.value === 'written') return written
    const holder = await this.#parts.reservations.findHolder(module)
    if (!holder.ok) return holder
    if (holder.value === undefined) return written
    const summary = `this release is being published from '${holder.value.source}'`
    const detail = `${write.files[0]?.layout.path} cannot be written now: ${summary}. Try again.`
    return err({ ...refusal('unavailable', detail), summary })
  }

  async #write(
    request: AdmissionRequest,
    write: AdmittedWrite,
    operations: readonly MapOperation[],
  ): Promise<Admitted> {
    const { store, outbox, accounting, counter, withdrawals } = this.#parts
    const { repository, writer } = request
    const partitionKey = partitionKeyOf(repository.name, write.artifactDirectory)
    const settle = async (isWritten: boolean) => {
      await accounting.settle(repository, isWritten ? changeOf(write) : NOTHING, growthOf([write]))
      if (!isWritten) return
      if (!isStage(repository)) counter.noteUse(partitionKey)
      for (const { replaces, keepsReplacedBlob } of write.files) {
        if (replaces && !keepsReplacedBlob) await store.release(replaces)
      }
    }
    const events = eventsOf(request, write)
    const written = await outbox.write({ partitionKey, operations, events, writer, settle })
    if (written.ok) {
      await write.onRecorded?.('written')
      const isWithdrawal = request.actor.entryPoint !== 'fetch' && write.files.some(changesRelease)
      return isWithdrawal ? withdrawals.acknowledge(ok('written'), [partitionKey]) : ok('written')
    }
    if (written.error.kind === 'outcome-unknown') await write.onRecorded?.('unknown')
    return written.error.kind === 'conflict' ? ok('conflict') : err(storeRefusal(written.error))
  }
}

type Copy = {
  readonly layout: LayoutPath
  readonly record: FileRecord
  readonly source: Source
  readonly existing: StoredFile | undefined
}

/**
 * Returns the error for a deployed file that would enter a proxy, which would evict it like a
 * cached copy, or for an upstream file that would enter a hosted repository. This happens if the
 * file comes from a repository of the same name but another type.
 */
function wrongRepositoryType({ name, type }: Member, { path }: LayoutPath): Refusal {
  const what = type === 'hosted' ? 'an upstream file' : 'a deployed file'
  return refusal('policy', `${path} is ${what}, but '${name}' is a ${type} repository.`)
}

/** Returns the module of a write's files, if a publication could have reserved it. */
function reservableModuleOf(
  repository: Member,
  { artifactDirectory, files }: AdmittedWrite,
): ModuleKey | undefined {
  const layout = files[0]?.layout
  if (layout === undefined || repository.type !== 'hosted' || isStage(repository)) return undefined
  if (layout.kind === 'artifact' && layout.snapshot !== undefined) return undefined
  const version = layout.kind === 'artifact' ? layout.baseVersion : undefined
  return { repository: repository.name, artifactDirectory, version }
}

/** Reports whether the file gives other bytes to a release, which nodes serve from memory. */
function changesRelease({ layout, record, replaces }: NewFile): boolean {
  return replaces !== undefined && isRelease(layout) && replaces.sums.sha256 !== record.sums.sha256
}

function changeOf({ files }: AdmittedWrite): Amount {
  return files
    .map(({ record, replaces }) => ({
      files: replaces === undefined ? 1 : 0,
      bytes: record.sizeBytes - (replaces?.sizeBytes ?? 0),
    }))
    .reduce(addAmounts, NOTHING)
}

/**
 * Returns the bytes to reserve. Bytes that a write frees are credited only after it has happened.
 */
function growthOf(writes: readonly AdmittedWrite[]): number {
  return writes.reduce((sum, write) => sum + Math.max(0, changeOf(write).bytes), 0)
}

function eventsOf(
  { actor, repository, writes, summary }: AdmissionRequest,
  write: AdmittedWrite,
): readonly AuditEvent[] {
  const { audit } = ADMISSION_RULES[actor.entryPoint]
  if (audit === undefined || isStage(repository)) return []
  const [action, granularity] = audit
  if (granularity === 'version') {
    assert(
      summary !== undefined,
      `cannot write the audit log entry: the ${actor.entryPoint} request has no summary of the files that it deployed`,
    )
    if (write !== writes.at(-1) || summary.files === 0) return []
    return [versionEvent(actor, action, { ...summary, change: 'deployed' }, summary.note)]
  }
  return write.files.map(({ layout: { path }, record: { sums, sizeBytes }, replaces }) => {
    const file = { repository: repository.name, path, sha256: sums.sha256, sizeBytes }
    const event = fileEvent(
      actor,
      action,
      { change: 'deployed', ...file },
      replaces && 'replaces a file',
    )
    // A proxy's copy is not a deploy, so omit `artifact`, which suppresses the webhook.
    return repository.type === 'hosted' ? event : { ...event, artifact: undefined }
  })
}
