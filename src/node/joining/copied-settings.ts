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

/**
 * Returns the shared settings to copy. Members up to 0.5.0 send only their reverse proxy settings.
 */
export function settingsToCopy(
  { proxy }: Offer,
  shared: SharedSettings | undefined,
): SettingValues {
  const { publicUrl, trustedProxies } = proxy
  const values = shared?.values ?? {
    ...(publicUrl !== undefined && { public_url: publicUrl }),
    ...(trustedProxies.length > 0 && { trusted_proxies: trustedProxies }),
  }
  return Object.fromEntries(Object.entries(values).filter(([name]) => isShared(name)))
}

/** Lists what the operator has to fix in the written settings before the node starts. */
export function settingWarnings(
  written: Config,
  { self: inviter, settings }: Offer,
  shared: SharedSettings | undefined,
): string[] {
  const differing = settingDigestsOf(written).filter(({ name, digest }) =>
    shared?.digests.some((theirs) => theirs.name === name && theirs.digest !== digest),
  )
  const isMissing = (name: string) => Object.keys(written.given.pick([name])).length === 0
  const uncopied = settings.filter((name) => isShared(name) && isMissing(name))
  const files = filesNamedIn(sharedSettingsOf(written)).filter(({ path }) => !existsSync(path))
  return [
    ...differing.map(
      ({ name }) =>
        `${name} differs from the value on ${inviter}; the local value was kept, but it must be the same on all nodes`,
    ),
    ...uncopied.map(
      (name) =>
        `${inviter} runs a version that cannot send ${name}: copy that setting before starting this node`,
    ),
    ...files.map(
      ({ key, path }) =>
        `${resolve(path)} (${key}) is missing: copy it from ${inviter} before starting this node`,
    ),
  ]
}
