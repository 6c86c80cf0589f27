/** Keeps the time that a node trusts across its restarts, in `clock.json`. */
import { readFile } from 'node:fs/promises'
import { hostname, uptime } from 'node:os'
import { utf8 } from '../../base/bytes.ts'
import { localDisk } from '../../storage/disk.ts'
import { replaceFile } from '../../storage/file-replacement.disk.ts'
import type { GuardState } from './jump-guard.ts'

/** A state, and what `uptimeMs` returned when it was current. */
export type SavedGuard = { readonly guard: GuardState; readonly uptimeMs: number }

/** Since the machine was started. Unlike a process's monotonic time it includes sleep. */
export function uptimeMs(): number {
  return Math.round(uptime() * 1_000)
}

/**
 * Undefined without a readable file. After a reboot, or on another machine, no time is known to
 * have passed since it was written.
 */
export async function readGuard(path: string): Promise<SavedGuard | undefined> {
  try {
    const saved = JSON.parse(await readFile(path, 'utf8'))
    const { trustedMs, jump } = saved.guard
    const numbers = [trustedMs, saved.uptimeMs, ...(jump ? [jump.byMs, jump.waitMs] : [])]
    if (!numbers.every(Number.isFinite)) return undefined
    const isSameBoot = saved.boot === (await bootId()) && saved.uptimeMs <= uptimeMs()
    return { guard: { trustedMs, jump }, uptimeMs: isSameBoot ? saved.uptimeMs : uptimeMs() }
  } catch {
    return undefined
  }
}

export async function writeGuard(path: string, saved: SavedGuard): Promise<void> {
  await replaceFile(localDisk, path, utf8(JSON.stringify({ ...saved, boot: await bootId() })))
}

/** Only Linux names its boots. On one machine, a difference of uptimes has passed in any case. */
function bootId(): Promise<string> {
  return readFile('/proc/sys/kernel/random/boot_id', 'utf8').then((id) => id.trim(), hostname)
}
