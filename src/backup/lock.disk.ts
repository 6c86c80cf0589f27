/**
 * Lets one process at a time write to a directory of backups, on any file system. Each writer makes
 * a file of its own and then looks for others, so of two at least one sees the other.
 */
import { randomUUID } from 'node:crypto'
import { readFile, readlink, rm, stat, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import * as z from 'zod'
import { AetherError } from '../base/fault.ts'
import { parseJson } from './contents.ts'
import { backupFailure } from './failure.ts'
import { codeOf, namesIn, unlessMissing } from './files.disk.ts'

/** A lock that was not refreshed for this long has no holder. Holders refresh twice a minute. */
const STALE_MS = 300_000

/** `namespace` tells containers with the same host name apart, where the system has one. */
const Holder = z.object({ host: z.string(), namespace: z.string(), pid: z.int().positive() })

type Holder = z.output<typeof Holder>

/** Another process holds the lock. */
export class DirectoryBusy extends AetherError {}

export class DirectoryLock {
  readonly #file: string
  readonly #text: string

  private constructor(file: string, text: string) {
    this.#file = file
    this.#text = text
  }

  /** Rejects while another process holds the lock. */
  static async acquire(directory: string): Promise<DirectoryLock> {
    const namespace = await readlink('/proc/self/ns/pid').catch(() => '')
    const self = { host: hostname(), namespace, pid: process.pid }
    const own = join(directory, 'locks', randomUUID())
    const lock = new DirectoryLock(own, JSON.stringify(self))
    await writeFile(own, lock.#text, { flag: 'wx', mode: 0o600 })
    try {
      // The time of the file system, whose clock may differ from this machine's.
      const nowMs = (await stat(own)).mtimeMs
      for (const name of await namesIn(join(directory, 'locks'))) {
        const other = join(directory, 'locks', name)
        if (other !== own && /^[0-9a-f-]{36}$/.test(name)) await removeStale(other, self, nowMs)
      }
    } catch (error) {
      await lock.release()
      throw error
    }
    return lock
  }

  /** Keeps the lock alive. Rejects when another process has taken it for stale. */
  async refresh(): Promise<void> {
    const written = writeFile(this.#file, this.#text, { flag: 'r+' }).then(() => true)
    if (await unlessMissing(written)) return
    throw backupFailure(
      'this backup has stalled, and another one has taken over its directory',
      'Run it again when that one has ended.',
    )
  }

  async release(): Promise<void> {
    await rm(this.#file, { force: true })
  }
}

/** Rejects if the lock in `file` may still be held. */
async function removeStale(file: string, self: Holder, nowMs: number): Promise<void> {
  const found = await unlessMissing(Promise.all([stat(file), readFile(file, 'utf8')]))
  if (found === undefined) return
  const [{ mtimeMs }, text] = found
  const holder = Holder.safeParse(parseJson(text)).data
  const isHere = holder?.host === self.host && holder.namespace === self.namespace
  if (nowMs - mtimeMs > STALE_MS || (isHere && !isRunning(holder.pid))) {
    await rm(file, { force: true })
    return
  }
  const who = holder === undefined ? '' : ` (process ${holder.pid} on ${holder.host})`
  throw new DirectoryBusy(
    'backup-failed',
    `another backup is writing to this directory${who}`,
    `Wait until it has ended. If it was killed, its lock expires within ${STALE_MS / 60_000} minutes.`,
  )
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return codeOf(error) !== 'ESRCH'
  }
}
