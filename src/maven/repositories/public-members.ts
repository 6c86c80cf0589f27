/**
 * Maintains the member list of the group `public`. The list is stored, and changes in the same
 * write that adds or removes a repository. In data stored before 0.5.0, every repository that is
 * newer than the list is a member too. The next write adds those to the list.
 */

import type { ControlOperation } from '../../base/port.ts'
import { BUILT_IN_MEMBERS, PUBLIC, type Repositories, withJoined } from './repository.ts'
import {
  DECIDED,
  putRepository,
  repositoryKey,
  type StoredRepositories,
} from './stored-repository.ts'

/** Returns the members of `public`. */
export function publicMembers(
  stored: StoredRepositories,
  repositories: Repositories,
): readonly string[] {
  const entry = stored.get(PUBLIC)
  const isDeclared = repositories.isDeclared(PUBLIC)
  // If aether.toml declares the group, a list stored before 0.5.0 was never in effect. Later
  // lists have `since` set to `DECIDED`.
  const list = entry?.since === DECIDED || !isDeclared ? entry : undefined
  const listed = list?.given.type === 'group' ? list.given.members : BUILT_IN_MEMBERS
  const listRevision = list?.revision ?? 0
  const unlisted = [...stored]
    .filter(([, { since }]) => since > listRevision)
    .map(([name]) => name)
    .filter((name) => repositories.isAdded(name))
  const typeOf = (name: string) => {
    if (repositories.isAdded(name)) return stored.get(name)?.given.type
    return repositories.settings[name]?.type
  }
  // Before 0.5.0, a declared group's list was not updated. If such a version has removed
  // a listed repository and added it again, the list entry no longer applies: the repository joins
  // like a new one, or stays out if it is marked `DECIDED`.
  const isOutdated = (name: string) =>
    isDeclared && (unlisted.includes(name) || stored.get(name)?.since === DECIDED)
  return withJoined(
    listed.filter((name) => !isOutdated(name)),
    unlisted,
    typeOf,
  )
}

/**
 * Reports whether the control state has exactly this list, marked `DECIDED`. If no list is stored,
 * reports whether `members` is the default list.
 */
export function isListStored(members: readonly string[], stored: StoredRepositories): boolean {
  const list = stored.get(PUBLIC)
  if (list?.given.type !== 'group') return isSameList(members, BUILT_IN_MEMBERS)
  return list.since === DECIDED && isSameList(members, list.given.members)
}

/** Returns the operation that stores the members of `public` and keeps its other settings. */
export function putPublic(
  members: readonly string[],
  stored: StoredRepositories,
): ControlOperation {
  return putRepository(PUBLIC, { ...storedPublic(stored), type: 'group', members }, DECIDED)
}

function storedPublic(stored: StoredRepositories) {
  const settings = stored.get(PUBLIC)?.given
  return settings?.type === 'group' ? settings : undefined
}

/**
 * Returns the operation that removes a repository from `public`. The list is deleted if it is back
 * at its defaults and no other repository is stored. Otherwise the cluster would not count as
 * empty, which a restore requires.
 */
export function leavePublic(
  name: string,
  stored: StoredRepositories,
  repositories: Repositories,
): ControlOperation {
  const members = publicMembers(stored, repositories).filter((each) => each !== name)
  const isLast = [...stored.keys()].every((each) => each === name || each === PUBLIC)
  const hasDefaults =
    isSameList(members, BUILT_IN_MEMBERS) && !storedPublic(stored)?.challengeAnonymous
  if (isLast && hasDefaults) return { kind: 'delete', key: repositoryKey(PUBLIC) }
  return putPublic(members, stored)
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((name, at) => name === b[at])
}
