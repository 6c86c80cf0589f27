/**
 * The format of repositories in the control state.
 */

import type { ControlOperation, Revision } from '../../base/port.ts'
import { REPOSITORY_PREFIX } from '../../base/stored-names.ts'
import type { GivenRepository } from './settings.ts'

export type StoredRepository = {
  /** The settings as the user entered them, without defaults. */
  readonly given: GivenRepository
  /** The revision at which the repository was added, or `DECIDED`. */
  readonly since: Revision
  readonly revision: Revision
}

/** The stored repositories by name, in ascending order of `since`. */
export type StoredRepositories = ReadonlyMap<string, StoredRepository>

/**
 * A special value of `since`. On a repository, it stops all Aether versions from adding it to
 * `public` automatically. On `public`, it means that the stored list determines which added
 * repositories are members, even if aether.toml declares the group.
 */
export const DECIDED = 0 as Revision

export function repositoryKey(name: string): string {
  return REPOSITORY_PREFIX + name
}

export function decodeRepositories(
  entries: readonly { key: string; value: string; revision: Revision }[],
): StoredRepositories {
  const decoded = entries
    .filter(({ key }) => key.startsWith(REPOSITORY_PREFIX))
    .map(({ key, value, revision }) => {
      const { since = revision, ...fields } = JSON.parse(value) as { since?: Revision }
      const settings = { type: 'proxy', ...fields } as GivenRepository
      const stored = { given: settings, since, revision }
      return [key.slice(REPOSITORY_PREFIX.length), stored] as const
    })
  return new Map(decoded.sort(([, a], [, b]) => a.since - b.since))
}

export function putRepository(
  name: string,
  { type, ...fields }: GivenRepository,
  since?: Revision,
): ControlOperation {
  const typeField = type === 'proxy' ? {} : { type }
  const sinceField = since === undefined ? {} : { since }
  const value = JSON.stringify({ ...typeField, ...fields, ...sinceField })
  return { kind: 'put', key: repositoryKey(name), value }
}
