/**
 * Lets one process at a time write to a directory of backups, in any storage. Each writer makes
 * a file of its own and then looks for others, so of two at least one sees the other.
 */

import { randomUUID } from 'node:crypto'
import { readlink } from 'node:fs/promises'
import { hostname } from 'node:os'
import * as z from 'zod'
import { AetherError } from '../base/fault.ts'
import { parseJson } from '../base/json.ts'
import { backupFailure } from './failure.ts'
import { codeOf } from './files.disk.ts'
import type { BackupStorage } from './storage.ts'

/** A lock that was not refreshed for this long has no holder. Holders refresh twice a minute. */
const STALE_MS = 300_000

/** Less than the time between two refreshes by a holder's timer. Stores limit the writes of a key. */
const REWRITE_MS = 20_000

/** `namespace` tells containers with the same host name apart, where the system has one. */
const Holder = z.object({ host: z.string(), namespace: z.string(), pid: z.int().positive() })

type Holder = z.output<typeof Holder>

/** Another process holds the lock. */
export class DirectoryBusy extends AetherError {}

export class DirectoryLock {
  readonly #storage: BackupStorage
  readonly #file: string
  readonly #text: string
  /** By the wall clock, which also counts the time in which the machine was suspended. */
  #writtenMs = Date.now()
  #rewriting: Promise<boolean> | undefined

  private constructor(storage: BackupStorage, file: string, text: string) {
    this.#storage = storage
    this.#file = file
    this.#text = text
  }

  /** Rejects while another process holds the lock. */
  static async acquire(storage: BackupStorage): Promise<DirectoryLock> {
    const namespace = await readlink('/proc/self/ns/pid').catch(() => '')
    const self = { host: hostname(), namespace, pid: process.pid }
    const own = `locks/${randomUUID()}`
    const lock = new DirectoryLock(storage, own, JSON.stringify(self))
    await storage.touch(own, lock.#text, false)
    try {
      // The time of the storage, whose clock may differ from this machine's.
      const nowMs = (await storage.modifiedMs(own)) ?? 0
      for (const name of await storage.names('locks')) {
        const other = `locks/${name}`
        if (other === own || !/^[0-9a-f-]{36}$/.test(name)) continue
        await removeStale(storage, other, self, nowMs)
      }
    } catch (error) {
      await lock.release()
      throw error
    }
    return lock
  }

  /** Keeps the lock alive; call it at any rate. Rejects when another process has taken it for stale. */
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

  /** Calls at the same time share one write. False when the lock is gone. */
  #rewrite(): Promise<boolean> {
    const startMs = Date.now()
    this.#rewriting ??= this.#storage
      .touch(this.#file, this.#text, true)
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

/** Rejects if the lock in `file` may still be held. */
async function removeStale(
  storage: BackupStorage,
  file: string,
  self: Holder,
  nowMs: number,
): Promise<void> {
  const [modifiedMs, bytes] = await Promise.all([storage.modifiedMs(file), storage.read(file)])
  if (modifiedMs === undefined || bytes === undefined) return
  const holder = Holder.safeParse(parseJson(new TextDecoder().decode(bytes))).data
  const isHere = holder?.host === self.host && holder.namespace === self.namespace
  if (nowMs - modifiedMs > STALE_MS || (isHere && !isRunning(holder.pid))) {
    await storage.remove(file)
    return
  }
  const who = holder === undefined ? '' : ` (process ${holder.pid} on ${holder.host})`
  throw new DirectoryBusy(
    'backup-failed',
    `another backup is writing to this directory${who}`,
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
