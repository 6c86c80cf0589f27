import type { ListedDirectory } from '../../api-types/data-directories.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ControlPrecondition, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { CONTENDED, type PlatformRefusal, unavailable, writeFailure } from '../refusal.ts'
import { ASSIGNMENTS, BLUEPRINTS, type DataDirectory, type Records } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import type { DirectoryDisk } from './directories.disk.ts'
import {
  type ControlChange,
  directoriesChange,
  directoriesFor,
  directoriesOf,
  isSamePlace,
  parseInstanceId,
  withDeleted,
  withDiskContents,
} from './directories.ts'
import { listDirectories } from './directory-list.ts'

export type DataDirectoriesOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly disk: DirectoryDisk
  /** Reports whether the instance has a process on this node. */
  readonly isRunning: (id: string) => boolean
  readonly newRequestId: () => RequestId
  readonly jobs: Jobs
}

/**
 * Interval of the periodic scan. It only has to catch directories that an administrator adds or
 * removes manually; other changes trigger a scan.
 */
const SCAN_INTERVAL_MS = 5 * 60_000

/** Retry delay while a deleted directory is still in use or the cluster is being upgraded. */
const RETRY_MS = 1_000

/**
 * Lists and deletes data directories, and keeps their records in sync with this node's disk. The
 * reconciler attaches and detaches the directories.
 */
export class DataDirectories {
  readonly #options: DataDirectoriesOptions
  #job: Job | undefined

  constructor(options: DataDirectoriesOptions) {
    this.#options = options
  }

  /**
   * Starts the periodic scan. Call it only when the records and this node's processes are known.
   */
  start(): void {
    const { jobs, state } = this.#options
    const job = jobs.start({
      name: 'data-directories',
      intervalMs: SCAN_INTERVAL_MS,
      run: () => this.#scan(),
      failure: 'the data directories of applications could not be checked',
    })
    this.#job = job
    job.wake()
    state.onChange(() => {
      if (this.#deletedLocally(state.records).length > 0) job.wake(RETRY_MS)
    })
  }

  /**
   * Triggers a scan if a newly prepared instance has a data directory, to record that the directory
   * exists.
   */
  notePrepared(id: string): void {
    const { state, members } = this.#options
    const place = { id, node: members.status().self }
    if (directoriesOf(blueprintOf(id), state.records).some((it) => isSamePlace(it, place))) {
      this.#job?.wake()
    }
  }

  async close(): Promise<void> {
    await this.#job?.close()
  }

  async list(): Promise<Result<readonly ListedDirectory[], PlatformRefusal>> {
    const read = await this.#read()
    if (!read.ok) return read
    const blueprints = [...read.value.directories.keys()].sort()
    return ok(blueprints.flatMap((blueprint) => listDirectories(blueprint, read.value)))
  }

  /**
   * Marks a detached or missing directory as deleted; its node then removes the files. `name` is
   * `<id>` or `<id>@<node>`.
   */
  delete(name: string): Promise<Result<ListedDirectory, PlatformRefusal>> {
    return retryOnConflict(err(CONTENDED), async () => {
      const read = await this.#read()
      if (!read.ok) return read
      const found = findDeletable(name, read.value)
      if (!found.ok) return found
      const { blueprint } = found.value
      const all = directoriesOf(blueprint, read.value)
      const chosen = all.filter((it) => isSamePlace(it, found.value))
      const change = this.deletion(blueprint, read.value, chosen)
      const written = await this.#write(blueprint, read.value, change)
      if (!written.ok) return writeFailure(written.error)
      return ok({ ...found.value, state: 'deleting' as const })
    })
  }

  /** Records a directory's latest copy. Rejects if that may have failed. */
  async recordCopy(directory: DataDirectory, copy: DataDirectory['copy']): Promise<void> {
    const blueprint = blueprintOf(directory.id)
    const recorded = await retryOnConflict(err(CONTENDED), async () => {
      const read = await this.#read()
      if (!read.ok) return read
      const all = directoriesOf(blueprint, read.value)
      const next = all.map((it) => (isSamePlace(it, directory) ? { ...it, copy } : it))
      const change = directoriesChange(blueprint, read.value, next)
      const written = await this.#write(blueprint, read.value, change)
      return written.ok ? ok(undefined) : writeFailure(written.error)
    })
    if (!recorded.ok) throw new Error(recorded.error.detail)
  }

  /**
   * Returns the control write that deletes the `chosen` directories of a blueprint, by default all
   * of them.
   */
  deletion(blueprint: string, records: Records, chosen?: readonly DataDirectory[]): ControlChange {
    const members = this.#options.members.status().members.map(({ id }) => id)
    const all = directoriesOf(blueprint, records)
    return directoriesChange(blueprint, records, withDeleted(all, chosen ?? all, members))
  }

  async #read(): Promise<Result<Records, PlatformRefusal>> {
    const read = await this.#options.state.read()
    return read.ok ? read : err(unavailable(read.error.reason))
  }

  /**
   * Removes deleted directories, records which directories exist, and adds a record for each
   * directory that has none.
   */
  async #scan(): Promise<JobResult> {
    const { state, disk, members } = this.#options
    // The platform's key is created with the first blueprint, so without it there is nothing to
    // scan.
    if (state.records.key === undefined) return undefined
    const read = await state.read()
    if (!read.ok) return read
    const records = read.value
    await this.#removeDeleted(records)
    const { self } = members.status()
    const idsByBlueprint = Map.groupBy(await disk.list(), blueprintOf)
    for (const blueprint of new Set([...idsByBlueprint.keys(), ...records.directories.keys()])) {
      const recorded = directoriesOf(blueprint, records)
      const instances = records.assignments.get(blueprint)?.record.instances ?? []
      const ids = idsByBlueprint.get(blueprint) ?? []
      for (const directory of recorded) {
        const isOnThisDisk = directory.node === self && ids.includes(directory.id)
        if (isOnThisDisk && directory.onDisk !== 'present') await disk.sync(directory.id)
      }
      const next = withDiskContents(recorded, instances, self, ids)
      const change = directoriesChange(blueprint, records, next)
      const written = await this.#write(blueprint, records, change)
      if (written.ok) continue
      if (written.error.kind !== 'conflict') return err(written.error)
      this.#job?.wake()
    }
    return undefined
  }

  async #removeDeleted(records: Records): Promise<void> {
    const { disk, isRunning } = this.#options
    for (const { id } of this.#deletedLocally(records)) {
      if (!isRunning(id)) await disk.remove(id)
    }
  }

  #deletedLocally({ directories }: Records): readonly DataDirectory[] {
    return [...directories.values()]
      .flatMap(({ record }) => record.directories)
      .filter(({ node, isDeleted }) => isDeleted && node === this.#options.members.status().self)
  }

  /**
   * Writes a change, provided that the blueprint and its assignment are unchanged since the given
   * records were read.
   */
  async #write(blueprint: string, { blueprints, assignments }: Records, change: ControlChange) {
    if (change.operations.length === 0) return ok(undefined)
    const { control, newRequestId } = this.#options
    const preconditions: ControlPrecondition[] = [
      ...change.preconditions,
      { key: BLUEPRINTS + blueprint, revision: blueprints.get(blueprint)?.revision ?? 'absent' },
      { key: ASSIGNMENTS + blueprint, revision: assignments.get(blueprint)?.revision ?? 'absent' },
    ]
    return control.write(change.operations, { preconditions, requestId: newRequestId() })
  }
}

function blueprintOf(id: string): string {
  return parseInstanceId(id)?.blueprint ?? ''
}

function findDeletable(name: string, records: Records): Result<ListedDirectory, PlatformRefusal> {
  const [id = '', node] = name.split('@')
  const blueprint = blueprintOf(id)
  const [found, other] = listDirectories(blueprint, records).filter(
    (directory) => directory.id === id && (node === undefined || directory.node === node),
  )
  if (found === undefined) {
    const detail = `there is no data directory "${name}"`
    return err({ kind: 'not-found', detail, next: 'aether blueprint data' })
  }
  if (other !== undefined) {
    const next = `Specify the node: aether blueprint delete-data ${shellWord(`${id}@${found.node}`)}`
    return err({
      kind: 'conflict',
      detail: `${found.node} and ${other.node} both have ${id}`,
      next,
    })
  }
  if (found.isMissing) return ok(found)
  if (found.state === 'attached') {
    const next = `First remove the instance that uses the directory: reduce the instances of ${found.slice}, and apply ${blueprint}.`
    return err({
      kind: 'conflict',
      detail: `the data directory ${id} is in use by an instance`,
      next,
    })
  }
  if (isNeededForRollback(found, records)) {
    const detail = `${blueprint} is being rolled out, and needs the data directory ${id} if the rollout fails`
    return err({
      kind: 'conflict',
      detail,
      next: `aether blueprint status ${shellWord(blueprint)}`,
    })
  }
  return ok(found)
}

function isNeededForRollback(directory: ListedDirectory, records: Records): boolean {
  const { blueprint, slice } = directory
  const { state, good } = records.blueprints.get(blueprint)?.record ?? {}
  const previous = good?.slices.find(({ name, hasData }) => name === slice && hasData)
  if (state !== 'changing' || previous === undefined) return false
  const needed = directoriesFor(slice, previous.instances, directoriesOf(blueprint, records))
  return needed.some((it) => isSamePlace(it, directory))
}
