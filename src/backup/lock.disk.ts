/**
 * A lock that lets one process at a time write to a backup directory, on any storage. Each writer
 * creates its own lock file and then looks for other lock files, so at least one of two competing
 * writers sees the other.
 */

import { randomUUID } from 'node:crypto'
import { readlink } from 'node:fs/promises'
import { hostname } from 'node:os'
import * as z from 'zod'
import { AetherError } from '../base/fault.ts'
import { parseJson } from '../base/json.ts'
import { backupFailure } from './failure.ts'
import { codeOf } from './files.disk.ts'
import { type BackupStorage, UUID_NAME } from './storage.ts'

/** Age at which an unrefreshed lock counts as abandoned. Holders refresh twice a minute. */
const STALE_MS = 300_000

/**
 * Minimum time between writes of the lock file, since object stores limit the write rate per key.
 * Shorter than the holder's refresh interval.
 */
const REWRITE_MS = 20_000

/**
 * Content of a lock file. `namespace` is the PID namespace, where available; it distinguishes
 * containers with the same host name.
 */
const Holder = z.object({ host: z.string(), namespace: z.string(), pid: z.int().positive() })

type Holder = z.output<typeof Holder>

/** Thrown when another process holds the lock. */
export class DirectoryBusy extends AetherError {}

export class DirectoryLock {
  readonly #storage: BackupStorage
  readonly #file: string
  readonly #text: string
  /** Time of the last write. Uses the wall clock, which also advances during system suspend. */
  #writtenMs = Date.now()
  #rewriting: Promise<boolean> | undefined

  private constructor(storage: BackupStorage, file: string, text: string) {
    this.#storage = storage
    this.#file = file
    this.#text = text
  }

  /** Acquires the lock. Rejects if another process holds it. */
  static async acquire(storage: BackupStorage): Promise<DirectoryLock> {
    const self = await ownHolder()
    const ownFile = `locks/${randomUUID()}`
    const lock = new DirectoryLock(storage, ownFile, JSON.stringify(self))
    await storage.touch(ownFile, lock.#text, { mustExist: false })
    try {
      // Use the storage's clock, which may differ from this machine's clock.
      const nowMs = (await storage.modifiedMs(ownFile)) ?? 0
      for (const name of await storage.names('locks')) {
        const otherFile = `locks/${name}`
        if (otherFile === ownFile || !UUID_NAME.test(name)) continue
        await removeStaleLock(storage, otherFile, self, nowMs)
      }
    } catch (error) {
      await lock.release()
      throw error
    }
    return lock
  }

  /**
   * Keeps the lock alive. May be called at any frequency. Rejects if another process has removed
   * the lock as stale.
   */
  async refresh(): Promise<void> {
    const isDue = Math.abs(Date.now() - this.#writtenMs) >= REWRITE_MS
    const isHeld = isDue
      ? await this.#rewrite()
      : (await this.#storage.modifiedMs(this.#file)) !== undefined
    if (isHeld) return
    throw backupFailure(
      'the backup stalled and lost its lock on the backup directory to another backup',
      'Try again when the other backup has finished.',
    )
  }

  /** Rewrites the lock file, and returns false if it is gone. Concurrent calls share one write. */
  #rewrite(): Promise<boolean> {
    const startMs = Date.now()
    this.#rewriting ??= this.#storage
      .touch(this.#file, this.#text, { mustExist: true })
      .then((isHeld) => {
        if (isHeld) this.#writtenMs = startMs
        return isHeld
      })
      .finally(() => {
        this.#rewriting = undefined
      })
    return this.#rewriting
  }

  async release(): Promise<void> {
    await this.#storage.remove(this.#file)
  }
}

/**
 * Reports whether a backup is writing to the directory. It writes nothing, so it must judge a
 * lock's age by this machine's clock.
 */
export async function isLocked(storage: BackupStorage): Promise<boolean> {
  const self = await ownHolder()
  for (const name of await storage.names('locks')) {
    if (!UUID_NAME.test(name)) continue
    const lock = await readLock(storage, `locks/${name}`, self, Date.now())
    if (lock?.isStale === false) return true
  }
  return false
}

async function ownHolder(): Promise<Holder> {
  const namespace = await readlink('/proc/self/ns/pid').catch(() => '')
  return { host: hostname(), namespace, pid: process.pid }
}

/** Reads the lock `file`, or returns undefined if it is gone. */
async function readLock(storage: BackupStorage, file: string, self: Holder, nowMs: number) {
  const [modifiedMs, bytes] = await Promise.all([storage.modifiedMs(file), storage.read(file)])
  if (modifiedMs === undefined || bytes === undefined) return undefined
  const holder = Holder.safeParse(parseJson(new TextDecoder().decode(bytes))).data
  const isLocal = holder?.host === self.host && holder.namespace === self.namespace
  const hasExpired = nowMs - modifiedMs > STALE_MS
  return { holder, isStale: hasExpired || (isLocal && !isRunning(holder.pid)) }
}

/** Removes the lock `file` if it is stale. Rejects if it may still be held. */
async function removeStaleLock(
  storage: BackupStorage,
  file: string,
  self: Holder,
  nowMs: number,
): Promise<void> {
  const lock = await readLock(storage, file, self, nowMs)
  if (lock === undefined) return
  const { holder, isStale } = lock
  if (isStale) {
    await storage.remove(file)
    return
  }
  const holderText = holder === undefined ? '' : ` (process ${holder.pid} on ${holder.host})`
  throw new DirectoryBusy(
    'backup-failed',
    `another backup is writing to this directory${holderText}`,
    `Wait until it has finished. If it was killed, its lock expires within ${STALE_MS / 60_000} minutes.`,
  )
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return codeOf(error) !== 'ESRCH'
  }
}
