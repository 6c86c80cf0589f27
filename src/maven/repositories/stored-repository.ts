/**
 * The format of repositories in the control state.
 */

import { derivedFromEntries, type KeyedEntry } from '../../base/parsed-entries.ts'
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

/** Returns a decoder of successive lists of entries. Its result changes only with a repository. */
export function repositoryDecoder(): (entries: readonly KeyedEntry[]) => StoredRepositories {
  return derivedFromEntries(REPOSITORY_PREFIX, decodeRepository, (rows) => {
    const pairs = rows.map(({ value }) => value)
    return new Map(pairs.sort((a, b) => a[1].since - b[1].since))
  })
}

function decodeRepository({ key, value, revision }: KeyedEntry): [string, StoredRepository] {
  const { since = revision, ...fields } = JSON.parse(value) as { since?: Revision }
  const given = { type: 'proxy', ...fields } as GivenRepository
  return [key.slice(REPOSITORY_PREFIX.length), { given, since, revision }]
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
