import { text, utf8 } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import { Mutex } from '../../base/mutex.ts'
import { SnapshotFile, type SnapshotFileOptions } from '../../storage/snapshot.disk.ts'

/** The permanent identity of a data directory. */
export type Identity = {
  readonly cluster: string
  readonly node: NodeId
  /** The random id of the consensus log in the same directory. */
  readonly incarnation: string
  /**
   * Hash of the seed peers with which this node started forming a cluster; undefined if it joined.
   */
  readonly roster: string | undefined
}

/** The file's format from `GUARDED_LEVEL` on. Its content is the same as in format 1. */
const GUARDED_FORMAT = 2

/**
 * The `identity` file of a data directory. It also stores a pin for each other founder, which is
 * the first incarnation seen of that founder. A new node writes it only after it has created its
 * consensus log.
 */
export class IdentityFile {
  readonly #file: SnapshotFile
  readonly #durablePins = new Map<NodeId, string>()
  /** All pins, including pins that are not durable yet. */
  readonly #requestedPins = new Map<NodeId, string>()
  #hasJoined = false
  #isRolledBack = false
  #identity: Identity | undefined
  #format: number
  readonly #saveMutex = new Mutex()

  /** Opens the file. Rejects with `data-damaged` or `data-format-newer`. */
  static async open(options: SnapshotFileOptions): Promise<IdentityFile> {
    const opened = await SnapshotFile.open({ ...options, formatMax: GUARDED_FORMAT })
    const { file, content, format } = opened
    return new IdentityFile(file, format, content === undefined ? undefined : decode(content))
  }

  /** Use `open`. */
  private constructor(file: SnapshotFile, format: number, content: Content | undefined) {
    this.#file = file
    this.#format = format
    if (content === undefined) return
    const { pins, hasJoined, isRolledBack = false, ...identity } = content
    this.#hasJoined = hasJoined
    this.#isRolledBack = isRolledBack
    this.#identity = identity
    for (const [node, incarnation] of Object.entries(pins)) {
      this.#durablePins.set(node as NodeId, incarnation)
      this.#requestedPins.set(node as NodeId, incarnation)
    }
  }

  /** The stored identity; undefined in a new data directory. */
  get identity(): Identity | undefined {
    return this.#identity
  }

  /** Whether this node is or was a member, as a founder or by joining. */
  get hasJoined(): boolean {
    return this.#hasJoined || this.#identity?.roster !== undefined
  }

  /**
   * Whether this disk was found to be rolled back. It may have lost consensus votes and promises,
   * so it must never rejoin.
   */
  get isRolledBack(): boolean {
    return this.#isRolledBack
  }

  /** The first incarnation seen of each founder. Contains only durable pins. */
  get pins(): ReadonlyMap<NodeId, string> {
    return this.#durablePins
  }

  /** Gives a new data directory its identity. Rejects with `no-space` or `disk-failed`. */
  async make(identity: Identity): Promise<void> {
    this.#identity = identity
    if (await this.#save()) return
    throw new AetherError(
      'no-space',
      'the data disk is full',
      'free up disk space and start the node again; no data was lost',
    )
  }

  /**
   * Pins `node` to `incarnation`, unless it is already pinned. Returns true once the pin is
   * durable, and false if the node is pinned to another incarnation or the disk is full.
   */
  async pin(node: NodeId, incarnation: string): Promise<boolean> {
    const firstIncarnation = this.#requestedPins.get(node) ?? incarnation
    this.#requestedPins.set(node, firstIncarnation)
    if (!(await this.#save())) return false
    this.#durablePins.set(node, firstIncarnation)
    return firstIncarnation === incarnation
  }

  /**
   * Records that this node has become a member. On a full disk the record is kept only in memory.
   * Rejects with `disk-failed`.
   */
  async join(): Promise<void> {
    if (this.hasJoined) return
    this.#hasJoined = true
    await this.#save()
  }

  /**
   * Marks this disk as rolled back, until the data directory is emptied. If the disk is full, the
   * next start has to detect the rollback again. Rejects with `disk-failed`.
   */
  async markRolledBack(): Promise<void> {
    this.#isRolledBack = true
    await this.#save()
  }

  /**
   * Saves the file in `GUARDED_FORMAT`. If the disk is full, the next start has to do that again.
   * Rejects with `disk-failed`.
   */
  async useGuardedFormat(): Promise<void> {
    if (this.#format === GUARDED_FORMAT) return
    this.#format = GUARDED_FORMAT
    await this.#save()
  }

  #save(): Promise<boolean> {
    return this.#saveMutex.run(async () => {
      const content = {
        ...this.#identity,
        hasJoined: this.#hasJoined,
        isRolledBack: this.#isRolledBack,
        pins: Object.fromEntries(this.#requestedPins),
      }
      const saved = await this.#file.save(utf8(JSON.stringify(content)), this.#format)
      return saved.ok
    })
  }
}

type Content = Identity & {
  readonly hasJoined: boolean
  /** Absent in files written by older releases. */
  readonly isRolledBack?: boolean
  readonly pins: Readonly<Record<string, string>>
}

function decode(content: Uint8Array): Content {
  return JSON.parse(text(content)) as Content
}
