/** Describes the side effects of repository changes. Performs no I/O. */

import { isRepositoryGrant } from '../api-types/any-grant.ts'
import type { Grant } from '../api-types/grants.ts'
import { leafRepositories } from '../api-types/group-members.ts'
import { BUILD_TRASH_HOURS } from '../api-types/trash-retention.ts'
import { showBytes } from '../base/quantity.ts'
import { unreadableMemberWarnings } from '../safeguards/unread-members.ts'
import type { RepositoryEntry } from './configuration.ts'
import type { Change, Plan } from './plan.ts'

const PUBLIC = 'public'

type NamedRepository = RepositoryEntry & { readonly name: string }

/** Reports whether `limit` is lower than `previous`. A missing limit or 0 means unlimited. */
function isLowerLimit(limit: number, previous: number | undefined): boolean {
  return limit > 0 && limit < (previous || Infinity)
}

export class RepositoryEffects {
  readonly #plan: Plan
  readonly #before: readonly NamedRepository[]
  readonly #after: readonly NamedRepository[]
  /** The grants after the plan is applied. */
  readonly #grants: readonly Grant[]

  constructor(plan: Plan) {
    const { file, state, changes } = plan
    this.#plan = plan
    const removed = changes.filter(({ action }) => action === 'remove')
    const isRemoved = (section: Change['section'], name: string) =>
      removed.some((change) => change.section === section && change.name === name)
    const withoutRemoved = <T>(
      section: Change['section'],
      entries: Iterable<readonly [string, T]>,
    ) => [...entries].filter(([name]) => !isRemoved(section, name))
    const after = new Map(
      withoutRemoved('repositories', [...state.repositories, ...file.repositories]),
    )
    const joining = changes.filter((change) => this.#joinsPublic(change)).map(({ name }) => name)
    const members = [...(after.get(PUBLIC)?.members ?? []), ...joining]
    after.set(PUBLIC, { type: 'group', members })
    this.#before = [...state.repositories].map(([name, entry]) => ({ name, ...entry }))
    this.#after = [...after].map(([name, entry]) => ({ name, ...entry }))
    this.#grants = withoutRemoved('grants', [...state.grants, ...file.grants])
      .map(([, grant]) => grant)
      .filter(isRepositoryGrant)
  }

  /** Returns sentences that describe a change's side effects. Only repository changes have any. */
  of(change: Change): readonly string[] {
    const { action, section, name, calls } = change
    const [call] = calls
    if (section !== 'repositories' || call?.kind === 'set-cleanup') return []
    if (action === 'remove') {
      const isMember = this.#plan.state.repositories.get(PUBLIC)?.members?.includes(name)
      return isMember
        ? [
            'The repository is removed from the public group, so builds no longer get its files through that group.',
          ]
        : []
    }
    const entry = this.#plan.file.repositories.get(name)
    if (entry === undefined || call === undefined || !('settings' in call)) return []
    if (entry.type === 'group')
      return action === 'add' ? [] : this.#describeMissingGrants(name, this.#after)
    if (action === 'change') return this.#describeDeletions(name, call.settings)
    const joinNotes = this.#joinsPublic(change) ? this.#describeJoin(name, entry) : []
    return [...joinNotes, ...this.#describeAnonymousAccess()]
  }

  /**
   * Reports whether a new repository joins `public` implicitly. If the file defines `public`, it
   * lists all members, and the plan shows the change on the group instead.
   */
  #joinsPublic({ action, section, name }: Change): boolean {
    const { repositories } = this.#plan.file
    const type = repositories.get(name)?.type
    const isNew = action === 'add' && section === 'repositories'
    return isNew && (type === 'hosted' || type === 'proxy') && !repositories.has(PUBLIC)
  }

  #describeJoin(name: string, { type }: RepositoryEntry): readonly string[] {
    const outerGroups = this.#after
      .filter((group) => group.name !== PUBLIC && group.members?.includes(PUBLIC))
      .filter((group) => leafRepositories(this.#after, group.name).includes(name))
      .map((group) => group.name)
    const servingGroups = [PUBLIC, ...outerGroups].join(' and ')
    const position = type === 'hosted' ? 'before the proxies' : 'as the last member'
    const withNewMember = this.#before.map((each) =>
      each.name === PUBLIC ? { ...each, members: [...(each.members ?? []), name] } : each,
    )
    const urlNoun = outerGroups.length > 0 ? 'URLs' : 'URL'
    return [
      `The repository is added to the public group ${position}. Builds can get its files from the ${urlNoun} of ${servingGroups}.`,
      'To keep the repository out of the public group, set members in [repositories.public] to a list without this repository.',
      ...this.#describeMissingGrants(PUBLIC, withNewMember),
    ]
  }

  #describeMissingGrants(group: string, after: readonly NamedRepository[]): readonly string[] {
    return unreadableMemberWarnings(group, { before: this.#before, after }, this.#grants)
  }

  #describeAnonymousAccess(): readonly string[] {
    const hasAnonymousGrant = this.#grants.some(
      ({ subject, repository }) => subject === 'anonymous' && !repository,
    )
    return hasAnonymousGrant
      ? ['Permissions that anonymous users have on all repositories also apply to this repository.']
      : []
  }

  #describeDeletions(name: string, settings: Readonly<Record<string, unknown>>): readonly string[] {
    const before = this.#plan.state.repositories.get(name)
    const notes: string[] = []
    const buildsMax = Number(settings['snapshotBuildsMax'])
    if (isLowerLimit(buildsMax, before?.snapshotBuildsMax)) {
      notes.push(
        `After the next deploy of a SNAPSHOT, all but its newest ${buildsMax} builds go to the trash for ${BUILD_TRASH_HOURS} hours, unless they are needed.`,
      )
    }
    const bytesMax = Number(settings['storageBytesMax'])
    if (isLowerLimit(bytesMax, before?.storageBytesMax)) {
      notes.push(
        `If the cache exceeds ${showBytes(bytesMax)}, the least recently used files are permanently deleted.`,
      )
    }
    return notes
  }
}
