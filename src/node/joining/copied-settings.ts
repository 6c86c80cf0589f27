/**
 * The settings that `aether cluster join` copies from the inviting member, and related warnings.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Config } from '../config/config.ts'
import {
  filesNamedIn,
  isShared,
  type SettingValues,
  settingDigestsOf,
  sharedSettingsOf,
} from '../config/shared-settings.ts'
import type { Offer, SharedSettings } from './messages.ts'

export function settingsToCopy(shared: SharedSettings | undefined): SettingValues {
  const values = shared?.values ?? {}
  return Object.fromEntries(Object.entries(values).filter(([name]) => isShared(name)))
}

/** Lists what the operator has to fix in the written settings before the node starts. */
export function settingWarnings(
  written: Config,
  { self: inviter }: Offer,
  shared: SharedSettings | undefined,
): string[] {
  const differing = settingDigestsOf(written).filter(({ name, digest }) =>
    shared?.digests.some((theirs) => theirs.name === name && theirs.digest !== digest),
  )
  const files = filesNamedIn(sharedSettingsOf(written)).filter(({ path }) => !existsSync(path))
  return [
    ...differing.map(
      ({ name }) =>
        `${name} differs from the value on ${inviter}; the local value was kept, but it must be the same on all nodes`,
    ),
    ...files.map(
      ({ key, path }) =>
        `${resolve(path)} (${key}) is missing: copy it from ${inviter} before starting this node`,
    ),
  ]
}
