/**
 * Keeps a release away from data whose level is above its own. It would ignore the newer records and
 * apply its own defaults, also those that a later release has closed.
 */
import { AetherError } from '../../base/fault.ts'
import { GUARDED_LEVEL, LEVEL } from '../feature.ts'
import type { IdentityFile } from './identity.disk.ts'

/** Throws `data-format-newer` if the level of the control state is above this release's. */
export function checkLevel(level: number): void {
  if (level <= LEVEL) return
  throw new AetherError(
    'data-format-newer',
    `a newer version of Aether has upgraded this node's data to level ${level}, and this version supports only level ${LEVEL}`,
    'Install that version again, or a later one. To go back instead, restore a backup from before the upgrade into an empty data directory.',
  )
}

/**
 * Checks the level of a running node, which may learn it from other members. Releases below
 * `GUARDED_LEVEL` lack this check, so the identity file then gets a format that they refuse.
 */
export async function guardLevel(level: number, identity: IdentityFile): Promise<void> {
  checkLevel(level)
  if (level >= GUARDED_LEVEL) await identity.useGuardedFormat()
}
