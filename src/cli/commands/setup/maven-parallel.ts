/**
 * Applies `--parallel` to the user's `settings.xml`, and reports what prevents parallel downloads.
 */

import { globSync } from 'node:fs'
import {
  PARALLEL_PROFILE,
  PARALLEL_PROPERTIES,
  PARALLEL_REQUIREMENT,
  parallelProfileLines,
} from '../../../base/build-settings/maven-parallel.ts'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { findLauncher } from '../../../build-tools/maven-launcher.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { isActivated, withActiveProfile } from './maven-settings.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import { withSettingsOptions } from './write-command.ts'
import { childOf } from './xml-edit.ts'

export function parallelOffer(access: BuildAccess): string {
  const settings = { ...access, isParallel: true } as const
  const command = withSettingsOptions('aether setup maven --write', settings)
  return `For faster downloads with ${PARALLEL_REQUIREMENT}, run: ${command}`
}

/**
 * Adds and activates the profile. The user's own values take precedence: an existing profile is
 * kept, and a new profile goes first, because later profiles override earlier profiles.
 */
export function withParallelProfile(file: SettingsFile): SettingsFile {
  const exists = file.entry('profiles', PARALLEL_PROFILE) !== undefined
  const added = exists ? file : file.addFirst('profiles', parallelProfileLines())
  return withActiveProfile(added, PARALLEL_PROFILE)
}

/**
 * Describes the parallel profile and the values that the user has overridden. If the profile is not
 * active, returns a hint on how to enable it.
 */
export function describeParallel(file: SettingsFile, access: BuildAccess): readonly string[] {
  const active = file.entries('profiles').filter((each) => isActivated(file, textIn(each, 'id')))
  if (!active.some((each) => textIn(each, 'id') === PARALLEL_PROFILE))
    return [parallelOffer(access)]
  const properties = active.flatMap((profile) => childOf(profile, 'properties')?.children ?? [])
  const values = new Map(properties.map(({ name, text }) => [name, text.trim()]))
  const overrides = Object.entries(PARALLEL_PROPERTIES)
    .filter(([name, value]) => values.get(name) !== value)
    .map(([name, value]) => {
      const actual = values.get(name) || 'not set'
      return `In your settings, ${name} is ${actual}. For parallel downloads, the recommended value is ${value}.`
    })
  return [
    `The profile ${PARALLEL_PROFILE} is active, and requires ${PARALLEL_REQUIREMENT}. To disable it, remove it from <activeProfiles>.`,
    ...overrides,
  ]
}

/**
 * Returns a warning if `mvn` is too old. This is not an error, since projects may use a wrapper.
 */
export async function checkMavenVersion({ env, cwd }: CliEnvironment): Promise<string | undefined> {
  const { home, isModern } = await findLauncher('mvn', env, cwd)
  if (home === undefined) return undefined
  const requirement = `--parallel requires ${PARALLEL_REQUIREMENT}. The Maven in ${home} is older`
  if (!isModern) return `${requirement}, and will still download POMs one at a time.`
  const hasStackOverflowBug = globSync('lib/maven-core-3.9.[0-3].jar', { cwd: home }).length > 0
  if (!hasStackOverflowBug) return undefined
  return `${requirement}, and can fail with a StackOverflowError. Upgrade Maven before you build.`
}
