/**
 * Driver for the consensus log on a file system: reads the log through `LogScan`, then runs the
 * disk actions of `LogWriter`.
 */
import { assert } from '../base/assert.ts'
import { AetherError } from '../base/fault.ts'
import type { NoSpace } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import { type Disk, type DiskFile, isNoSpace } from './file-system.ts'
import type { LogEntry } from './log-frame.ts'
import { LogScan, type LogTail } from './log-scan.ts'
import { type LogAction, type LogEffect, type LogInput, LogWriter } from './log-writer.ts'

export type ConsensusLogOptions = {
  /** The log's directory. It must exist, be durable, and contain nothing else. */
  readonly directory: string
  /** The 16-byte id for a newly created log. An existing log keeps its id. */
  readonly identity: Uint8Array
  /** Size at which a new segment is started. */
  readonly segmentBytes?: number
  /**
   * Reports whether there is room for this many more bytes. If not, the append is rejected. By
   * default there is always room.
   */
  readonly admit?: (sizeBytes: number) => Promise<boolean>
  /**
   * Called after the last entry has been read. If it throws, `open` fails before anything is
   * written.
   */
  readonly onRead?: () => void
}

/**
 * Default segment size. Large enough that rotation, which costs a directory sync, is rare, and
 * small enough that dropped entries free their space soon.
 */
const SEGMENT_BYTES = 16 * 1_024 * 1_024

export class ConsensusLog {
  readonly #disk: Disk
  readonly #directory: string
  readonly #writer: LogWriter
  readonly #waiting = new Map<number, PendingAppend>()
  readonly #files = new Map<number, DiskFile>()
  readonly #admit: (sizeBytes: number) => Promise<boolean>
  #running: Promise<void> = Promise.resolve()
  #failure: AetherError | undefined
  #isOpen = false

  /**
   * Opens the log, and passes every entry to `onEntry` in order. `onEntry` must not retain the
   * bytes. The entries are durable, and may be relied on, only once the call has resolved. Rejects
   * with `data-damaged` if an acknowledged entry is lost, with `data-format-newer` if a newer
   * release wrote the log, with `no-space` if the disk is full, and with `disk-failed` if the disk
   * is broken.
   */
  static async open(
    disk: Disk,
    options: ConsensusLogOptions,
    onEntry: (entry: LogEntry) => void,
  ): Promise<ConsensusLog> {
    const tail = await scanLog(disk, options.directory, onEntry)
    options.onRead?.()
    const log = new ConsensusLog(disk, options, tail)
    log.#step({ kind: 'open' })
    await log.#running
    if (log.#isOpen) return log
    await log.close()
    throw log.#failure
  }

  private constructor(disk: Disk, options: ConsensusLogOptions, tail: LogTail) {
    this.#disk = disk
    this.#directory = options.directory
    const { identity, segmentBytes = SEGMENT_BYTES, admit = async () => true } = options
    this.#admit = admit
    this.#writer = new LogWriter(tail, { identity, segmentBytes })
  }

  /** The id that the log was given when it was created. */
  get identity(): Uint8Array {
    return this.#writer.identity
  }

  /**
   * Appends `entries`, and resolves with ok once they are durable. Appends resolve in call order.
   * On `no-space` nothing was written, and all later tokens are rejected until this token is
   * appended again. Rejects with `disk-failed` once the disk has failed, which is final. The log
   * takes ownership of the bytes, which together must fit in `FRAME_PAYLOAD_BYTES_MAX`.
   */
  append(token: number, entries: readonly LogEntry[]): Promise<Result<void, NoSpace>> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    return new Promise((resolve, reject) => {
      this.#waiting.set(token, { resolve, reject })
      this.#step({ kind: 'append', token, entries })
    })
  }

  /**
   * Declares the entries below `slot` obsolete. Segments with only such entries are removed in the
   * background.
   */
  dropBelow(slot: number): void {
    this.#step({ kind: 'drop-below', slot })
  }

  /**
   * Prepares to remove all entries up to `slot` from the disk. Returns the slot up to which entries
   * must be dropped to achieve that, or undefined if they are already removed.
   */
  release(slot: number): number | undefined {
    this.#step({ kind: 'end-segment', slot })
    return this.#writer.slotMaxAround(slot)
  }

  /** Waits for the disk actions in flight, and closes the log. No call may follow. */
  async close(): Promise<void> {
    // A finished list of actions may start the next list.
    let lastAwaited: Promise<void> | undefined
    while (lastAwaited !== this.#running) {
      lastAwaited = this.#running
      await lastAwaited
    }
    await this.#closeFiles()
  }

  #step(input: LogInput): void {
    for (const effect of this.#writer.step(input)) this.#perform(effect)
  }

  #perform(effect: LogEffect): void {
    switch (effect.kind) {
      case 'run':
        this.#running = this.#run(effect.actions)
        return
      case 'appended':
        this.#takeWaiting(effect.token).resolve(ok(undefined))
        return
      case 'refused':
        this.#takeWaiting(effect.token).resolve(err({ kind: 'no-space' }))
        return
      case 'stopped':
        for (const { reject } of this.#waiting.values()) reject(this.#failure)
        this.#waiting.clear()
        return
    }
  }

  /**
   * Runs the actions with as few awaits as possible: each await before the sync lets client
   * responses go first, which delays the consensus decision.
   */
  async #run(actions: readonly LogAction[]): Promise<void> {
    let actionKind: LogAction['kind'] | undefined
    try {
      for (const action of actions) {
        actionKind = action.kind
        if (this.#needsSpaceCheck(action)) {
          const hasRoom = await this.#admit(action.bytes.length)
          if (!hasRoom) {
            this.#step({ kind: 'failed', cause: 'no-space' })
            return
          }
        }
        await this.#runAction(action)
      }
    } catch (cause) {
      this.#fail(actionKind, cause)
      return
    }
    this.#isOpen = true
    this.#step({ kind: 'ran' })
  }

  /**
   * Reports whether an action needs a free space check. The write that opens the log only repeats
   * the last frame, and is exempt.
   */
  #needsSpaceCheck(action: LogAction): action is Extract<LogAction, { kind: 'write' }> {
    return this.#isOpen && action.kind === 'write'
  }

  #fail(actionKind: LogAction['kind'] | undefined, cause: unknown): void {
    const isFull = isNoSpace(cause) && (actionKind === 'create' || actionKind === 'write')
    if (!isFull) this.#failure = diskFailedError(cause)
    else if (!this.#isOpen) this.#failure = noSpaceError(cause)
    this.#step({ kind: 'failed', cause: isFull ? 'no-space' : 'broken' })
  }

  #runAction(action: LogAction): Promise<void> {
    switch (action.kind) {
      case 'create':
        return this.#create(action.segment)
      case 'write':
        return this.#file(action.segment).write(action.bytes, action.offset)
      case 'sync':
        return this.#file(action.segment).datasync()
      case 'remove':
        return this.#disk.unlink(this.#path(action.segment))
      case 'sync-directory':
        return this.#disk.syncDirectory(this.#directory)
    }
  }

  async #create(segment: number): Promise<void> {
    const path = this.#path(segment)
    await this.#closeFiles()
    if (await this.#disk.exists(path)) await this.#disk.unlink(path)
    this.#files.set(segment, await this.#disk.open(path, 'create'))
  }

  async #closeFiles(): Promise<void> {
    for (const file of this.#files.values()) await file.close()
    this.#files.clear()
  }

  #file(segment: number): DiskFile {
    const file = this.#files.get(segment)
    assert(file !== undefined, `segment ${segment} is not open`)
    return file
  }

  #path(segment: number): string {
    return `${this.#directory}/${segmentName(segment)}`
  }

  #takeWaiting(token: number): PendingAppend {
    const waiting = this.#waiting.get(token)
    assert(waiting !== undefined, `nobody waits for token ${token}`)
    this.#waiting.delete(token)
    return waiting
  }
}

type PendingAppend = {
  readonly resolve: (result: Result<void, NoSpace>) => void
  readonly reject: (error: unknown) => void
}

/**
 * Reads the log without modifying it. Rejects with `data-damaged`, `data-format-newer` or
 * `disk-failed`, like `ConsensusLog.open`.
 */
export async function scanLog(
  disk: Disk,
  directory: string,
  onEntry: (entry: LogEntry) => void,
): Promise<LogTail> {
  const names = await disk.list(directory)
  const segments = names.map(segmentNumber).filter((segment) => segment !== undefined)
  const scan = new LogScan(segments, onEntry)
  let current: { readonly segment: number; readonly file: DiskFile } | undefined
  try {
    for (let request = scan.next(); request !== undefined; request = scan.next()) {
      if (current?.segment !== request.segment) {
        await current?.file.close()
        current = undefined
        const path = `${directory}/${segmentName(request.segment)}`
        current = { segment: request.segment, file: await disk.open(path, 'read') }
      }
      const bytes = new Uint8Array(request.sizeBytes)
      const count = await current.file.read(bytes, request.offset)
      scan.push(bytes.subarray(0, count))
    }
    return scan.finish()
  } catch (cause) {
    throw cause instanceof AetherError ? cause : diskFailedError(cause)
  } finally {
    await current?.file.close()
  }
}

export function segmentName(segment: number): string {
  return `${String(segment).padStart(10, '0')}.segment`
}

function segmentNumber(name: string): number | undefined {
  return /^\d{10}\.segment$/.test(name) ? Number.parseInt(name, 10) : undefined
}

function diskFailedError(cause: unknown): AetherError {
  return new AetherError(
    'disk-failed',
    'the consensus log could not be read, written or synced',
    'Check the disk (kernel log, SMART), then restart the node. It recovers all data that was flushed to disk.',
    cause,
  )
}

function noSpaceError(cause: unknown): AetherError {
  return new AetherError(
    'no-space',
    'the consensus log cannot be opened: the disk is full',
    'Free some space and start the node again; nothing is lost.',
    cause,
  )
}
