/** What follows from the change of a repository, beyond the settings that it names. Pure. */
import type { Grant } from '../api-types/grants.ts'
import { storesBehind } from '../api-types/group-members.ts'
import { showBytes } from '../base/quantity.ts'
import { unreadMembers } from '../safeguards/unread-members.ts'
import type { RepositoryEntry } from './configuration.ts'
import type { Change, Plan } from './plan.ts'

const PUBLIC = 'public'

type Named = RepositoryEntry & { readonly name: string }

export class RepositoryEffects {
  readonly #plan: Plan
  readonly #before: readonly Named[]
  readonly #after: readonly Named[]
  /** Those that there will be. */
  readonly #grants: readonly Grant[]

  constructor(plan: Plan) {
    const { file, state, changes } = plan
    this.#plan = plan
    const removed = changes.filter(({ action }) => action === 'remove')
    const staying = <T>(section: Change['section'], entries: Iterable<readonly [string, T]>) =>
      [...entries].filter(
        ([key]) => !removed.some((it) => it.section === section && it.name === key),
      )
    const after = new Map(staying('repositories', [...state.repositories, ...file.repositories]))
    const joining = changes.filter((it) => this.#joinsPublic(it)).map(({ name }) => name)
    const members = [...(after.get(PUBLIC)?.members ?? []), ...joining]
    after.set(PUBLIC, { type: 'group', members })
    this.#before = [...state.repositories].map(([name, entry]) => ({ name, ...entry }))
    this.#after = [...after].map(([name, entry]) => ({ name, ...entry }))
    this.#grants = staying('grants', [...state.grants, ...file.grants]).map(([, grant]) => grant)
  }

  /** Sentences; none for a change of anything but a repository. */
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
    if (entry.type === 'group') return action === 'add' ? [] : this.#unread(name, this.#after)
    if (action === 'change') return this.#deletions(name, call.settings)
    return [...(this.#joinsPublic(change) ? this.#joining(name, entry) : []), ...this.#openness()]
  }

  /** A file that names `public` has all its members, and their change is shown there. */
  #joinsPublic({ action, section, name }: Change): boolean {
    const { repositories } = this.#plan.file
    const type = repositories.get(name)?.type
    const isNew = action === 'add' && section === 'repositories'
    return isNew && (type === 'hosted' || type === 'proxy') && !repositories.has(PUBLIC)
  }

  #joining(name: string, { type }: RepositoryEntry): readonly string[] {
    const through = this.#after
      .filter((group) => group.name !== PUBLIC && group.members?.includes(PUBLIC))
      .filter((group) => storesBehind(this.#after, group.name).includes(name))
      .map((group) => ` and ${group.name}`)
    const place = type === 'hosted' ? 'before the proxies' : 'as the last member'
    const withIt = this.#before.map((each) =>
      each.name === PUBLIC ? { ...each, members: [...(each.members ?? []), name] } : each,
    )
    return [
      `The repository is added to the public group ${place}. Builds can get its files from the URL${through.length > 0 ? 's' : ''} of public${through.join('')}.`,
      'To keep the repository out of the public group, set members in [repositories.public] to a list without this repository.',
      ...this.#unread(PUBLIC, withIt),
    ]
  }

  #unread(group: string, after: readonly Named[]): readonly string[] {
    return unreadMembers(group, { before: this.#before, after }, this.#grants)
  }

  #openness(): readonly string[] {
    const isOpen = this.#grants.some((it) => it.subject === 'anonymous' && !it.repository)
    return isOpen
      ? ['Permissions that anonymous users have on all repositories also apply to this repository.']
      : []
  }

  #deletions(name: string, settings: Readonly<Record<string, unknown>>): readonly string[] {
    const before = this.#plan.state.repositories.get(name)
    const lowered = (key: 'snapshotBuildsMax' | 'storageBytesMax') => {
      const limit = Number(settings[key])
      return limit > 0 && limit < (before?.[key] || Infinity) ? [limit] : []
    }
    return [
      ...lowered('snapshotBuildsMax').map(
        (limit) =>
          `The next deploy of a SNAPSHOT permanently deletes all but its newest ${limit} builds.`,
      ),
      ...lowered('storageBytesMax').map(
        (limit) =>
          `If the cache exceeds ${showBytes(limit)}, the least recently used files are permanently deleted.`,
      ),
    ]
  }
}
