/** Persists a node's trusted time across restarts, in `clock.json`. */
import { readFile } from 'node:fs/promises'
import { hostname, uptime } from 'node:os'
import { utf8 } from '../../base/bytes.ts'
import { localDisk } from '../../storage/disk.ts'
import { replaceFile } from '../../storage/file-replacement.disk.ts'
import type { GuardState } from './jump-guard.ts'

/** A guard state, and the machine's uptime at which that state was current. */
export type SavedGuard = { readonly guard: GuardState; readonly uptimeMs: number }

/** Returns the time since the machine booted. Unlike a monotonic clock, it includes sleep. */
export function uptimeMs(): number {
  return Math.round(uptime() * 1_000)
}

/**
 * Reads the saved state, or returns undefined if the file is missing, unreadable or invalid. After
 * a reboot or on another machine the elapsed time is unknown, and counts as zero.
 */
export async function readGuard(path: string): Promise<SavedGuard | undefined> {
  try {
    const saved = JSON.parse(await readFile(path, 'utf8'))
    const { trustedMs, jump } = saved.guard
    const numbers = [trustedMs, saved.uptimeMs]
    if (jump) numbers.push(jump.byMs, jump.waitMs)
    if (!numbers.every(Number.isFinite)) return undefined
    const isSameBoot = saved.boot === (await readBootId()) && saved.uptimeMs <= uptimeMs()
    return { guard: { trustedMs, jump }, uptimeMs: isSameBoot ? saved.uptimeMs : uptimeMs() }
  } catch {
    return undefined
  }
}

export async function writeGuard(path: string, saved: SavedGuard): Promise<void> {
  await replaceFile(localDisk, path, utf8(JSON.stringify({ ...saved, boot: await readBootId() })))
}

/**
 * Returns the Linux boot id, or the host name on other systems. The host name misses a reboot,
 * which is safe: the difference between two uptimes of one machine never exceeds the elapsed time.
 */
function readBootId(): Promise<string> {
  return readFile('/proc/sys/kernel/random/boot_id', 'utf8').then(
    (id) => id.trim(),
    () => hostname(),
  )
}
