import { type Repository as Listed, listsDigest } from '../../api-types/repositories.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { RequestId } from '../../base/ids.ts'
import { oncePerObject } from '../../base/once-per-object.ts'
import { entryAt, type KeyedEntry } from '../../base/parsed-entries.ts'
import type { ControlOperation, ControlStore, Revision } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { REPOSITORY_PREFIX } from '../../base/stored-names.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { describeRepository, type ListingHooks } from './listed-repository.ts'
import { isListStored, leavePublic, publicMembers, putPublic } from './public-members.ts'
import {
  type Member,
  PUBLIC,
  type Repositories,
  type RepositoryChange,
  type RepositorySettings,
  withJoined,
} from './repository.ts'
import {
  checkAdded,
  describeSettingChanges,
  type GivenRepository,
  withDefaultSettings,
} from './settings.ts'
import {
  DECIDED,
  putRepository,
  repositoryDecoder,
  repositoryKey,
  type StoredRepositories,
} from './stored-repository.ts'
import { type BroadcastHandlers, UpstreamBroadcasts } from './upstream-broadcasts.ts'

export type RepositoryRegistryParts = BroadcastHandlers & {
  readonly control: ControlStore
  readonly repositories: Repositories
  readonly newRequestId: () => RequestId
  readonly sleep: (ms: number) => Promise<void>
  /**
   * Returns warnings about data that a change leaves behind or takes over, or rejects the change.
   * A new repository takes nothing over unless it `inherits`.
   */
  readonly checkLeftovers: (
    change: RepositoryChange,
    inherits: boolean,
  ) => Promise<Result<readonly string[], Refusal>>
  readonly hooks: SettingsHooks
}

/** Callbacks for the features that depend on repository settings. */
export type SettingsHooks = ListingHooks & {
  /**
   * Wraps `write`, which stores the settings or removes the repository. The hook may reject the
   * change by returning a refusal instead of calling `write`.
   */
  apply(
    name: string,
    settings: RepositorySettings[string] | undefined,
    write: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<void, Refusal>>
  /** Returns warnings about settings that depend on the repository's content. May take seconds. */
  check(name: string): Promise<readonly string[]>
}

/** Unvalidated repository settings as a user entered them, possibly partial. */
type RawSettings = Readonly<Record<string, unknown>>

/** Receives the old and new values of a stored change, for the audit log. */
export type OnStored = (detail: string | undefined) => Promise<void>

/** Control key that exists while all upstream requests are disabled. */
const OFFLINE_KEY = 'repository-offline'

/** The common prefix of `OFFLINE_KEY`, the broadcast keys and the stored repositories. */
const KEY_PREFIX = 'repository'

/**
 * Stores the repositories that were added or changed by command. They are kept in the control
 * state, so they are the same on all nodes.
 */
export class RepositoryRegistry {
  /** Shares the registry's watch of the control state, so it receives only after `open`. */
  readonly broadcasts: UpstreamBroadcasts
  readonly #parts: RepositoryRegistryParts
  readonly #follower: ControlFollower
  readonly #decode = repositoryDecoder()
  #applied: { readonly stored: StoredRepositories; readonly isOffline: boolean } | undefined

  constructor(parts: RepositoryRegistryParts) {
    const { control, sleep } = parts
    this.#parts = parts
    this.#follower = new ControlFollower({ control, sleep })
    this.broadcasts = new UpstreamBroadcasts(parts, (operation) => this.#write(operation))
  }

  /** Loads the repositories, and keeps them in sync with the control state until `close`. */
  async open(): Promise<void> {
    await this.#follower.follow(KEY_PREFIX, async (change) => {
      if (change !== undefined && this.broadcasts.receive(change)) return
      await this.#follower.reload(KEY_PREFIX, change, (entries) => this.#use(entries))
    })
    // A failure is harmless: the members stay the same, and the next start or command stores them.
    await this.#writeWithPublic((stored) => {
      const members = publicMembers(stored, this.#parts.repositories)
      return ok(isListStored(members, stored) ? [] : [putPublic(members, stored)])
    })
  }

  close(): void {
    this.#follower.close()
  }

  /** Lists all repositories by name, including those declared in aether.toml. */
  async list(): Promise<Result<readonly Listed[], Refusal>> {
    const read = await this.#reload()
    if (!read.ok) return read
    const names = Object.keys(this.#parts.repositories.settings).sort()
    const listed = await Promise.all(names.map((name) => this.#describe(name)))
    return ok(listed.filter((each) => each !== undefined))
  }

  /**
   * Adds a repository. A hosted or proxy repository joins `public` unless `joinsPublic` is false.
   * This node serves it once the promise resolves, and other nodes when they see the change.
   */
  async add(
    name: string,
    { joinsPublic, inherit, ...input }: RawSettings,
    onStored?: OnStored,
  ): Promise<Result<Listed, Refusal>> {
    const { repositories } = this.#parts
    const read = await this.#reload()
    if (!read.ok) return read
    if (Object.hasOwn(repositories.settings, name)) return err(nameTaken(name))
    const versions = input['type'] === 'hosted' ? { versions: 'any' } : {}
    const withDefaults = { type: 'proxy', ...versions, ...input }
    const checked = checkAdded(name, withDefaults, repositories.settings)
    if (!checked.ok) return checked
    const typeOf = (each: string) =>
      each === name ? checked.value.type : repositories.settings[each]?.type
    const write = () =>
      this.#writeWithPublic((stored) => {
        if (stored.has(name)) return err(nameTaken(name))
        const others = publicMembers(stored, repositories).filter((each) => each !== name)
        const staysOut = joinsPublic === false
        const members = staysOut ? others : withJoined(others, [name], typeOf)
        const since = staysOut ? DECIDED : undefined
        return ok([putRepository(name, checked.value, since), putPublic(members, stored)])
      })
    const written = await this.#apply(
      name,
      withDefaultSettings(checked.value),
      write,
      inherit === true,
    )
    if (!written.ok) return written
    await onStored?.(describeSettingChanges({}, checked.value))
    return this.#describeWithWarnings(name, written.value)
  }

  /** Changes settings, unless the `expected` lists have changed. A null value restores the default. */
  async change(
    name: string,
    changes: RawSettings,
    expected?: string,
    onStored?: OnStored,
  ): Promise<Result<Listed, Refusal>> {
    const read = await this.#reload()
    if (!read.ok) return read
    const denial = this.#checkModifiable(name, 'change')
    if (denial !== undefined) return err(denial)
    if (expected && expected !== listsDigest(await this.#describe(name))) return CONFLICT
    const entry = read.value.get(name)
    const merged = this.#mergeChanges(name, entry, changes)
    if (!merged.ok) return merged
    const before = entry?.given ?? this.#parts.repositories.settings[name] ?? {}
    const since = name === PUBLIC ? DECIDED : entry?.since
    const written = await this.#apply(name, withDefaultSettings(merged.value), () =>
      this.#write(putRepository(name, merged.value, since), entry?.revision ?? 'absent'),
    )
    if (!written.ok) return written
    await onStored?.(describeSettingChanges(before, merged.value))
    const contentWarnings = await this.#parts.hooks.check(name)
    return this.#describeWithWarnings(name, [...written.value, ...contentWarnings])
  }

  /**
   * Returns a hosted or proxy repository with `changes` applied, without storing them. Unlike
   * `change`, it accepts a repository that is declared in aether.toml.
   */
  async preview(name: string, changes: RawSettings): Promise<Result<Member, Refusal>> {
    const read = await this.#reload()
    if (!read.ok) return read
    const found = this.#parts.repositories.find(name)
    if (!found.ok) return found
    if (found.value.type !== 'group') {
      // A declaration overrides what earlier commands have stored.
      const isDeclared = this.#parts.repositories.isDeclared(name)
      const entry = isDeclared ? { given: declaredRulesOf(found.value) } : read.value.get(name)
      const merged = this.#mergeChanges(name, entry, changes)
      if (!merged.ok) return merged
      const settings = withDefaultSettings(merged.value)
      if (settings.type === 'hosted') return ok({ name, ...settings })
      if (settings.type === 'proxy') return ok({ name, ...settings })
    }
    const detail = `'${name}' is a group. Cleanup applies to each of its members.`
    return err(refusal('invalid', detail))
  }

  /**
   * Removes a repository, and resolves with warnings about data that remains. A proxy stops
   * fetching and serving files. A hosted repository's files must be deleted first.
   */
  async remove(name: string): Promise<Result<readonly string[], Refusal>> {
    const { repositories } = this.#parts
    const read = await this.#reload()
    if (!read.ok) return read
    const denial = this.#checkModifiable(name, 'remove')
    if (denial !== undefined) return err(denial)
    const containingGroup = Object.entries(repositories.settings).find(
      ([group, each]) => each.type === 'group' && group !== PUBLIC && each.members.includes(name),
    )
    if (containingGroup !== undefined) {
      const [groupName] = containingGroup
      const detail = `'${name}' is a member of the group '${groupName}': remove it from the group first.`
      return err(refusal('read-only', detail))
    }
    const revision = read.value.get(name)?.revision
    return this.#apply(name, undefined, () =>
      this.#writeWithPublic((stored) => {
        if (stored.get(name)?.revision !== revision) return CONFLICT
        const removal = { kind: 'delete', key: repositoryKey(name) } as const
        return ok([removal, leavePublic(name, stored, repositories)])
      }),
    )
  }

  /**
   * Disables or enables upstream requests on all nodes. The `offline` settings of a node and of a
   * single proxy still apply.
   */
  async setOffline(isOffline: boolean): Promise<Result<void, Refusal>> {
    return this.#write(
      isOffline
        ? { kind: 'put', key: OFFLINE_KEY, value: 'true' }
        : { kind: 'delete', key: OFFLINE_KEY },
    )
  }

  #mergeChanges(
    name: string,
    entry: { readonly given: RawSettings } | undefined,
    changes: RawSettings,
  ): Result<GivenRepository, Refusal> {
    const { settings } = this.#parts.repositories
    const current: RawSettings = entry?.given ?? settings[name] ?? {}
    const merged = Object.entries({ ...current, ...changes }).filter(([, value]) => value !== null)
    const checked = checkAdded(name, Object.fromEntries(merged), settings)
    if (!checked.ok) return checked
    const problem = validateChange(current, checked.value, changes)
    return problem === undefined ? checked : err(refusal('invalid', problem))
  }

  #checkModifiable(name: string, action: 'change' | 'remove'): Refusal | undefined {
    const { repositories } = this.#parts
    const found = repositories.find(name)
    if (!found.ok && !repositories.caches.has(name)) return found.error
    if (repositories.isDeclared(name)) {
      const message = `'${name}' is declared in aether.toml: to ${action} it, edit that file on the nodes.`
      return refusal('read-only', message)
    }
    if (action === 'change' || !repositories.isBuiltIn(name)) return undefined
    return refusal('read-only', `'${name}' is built in and cannot be removed.`)
  }

  /**
   * Runs `write` unless the change is rejected, and resolves with the warnings of `checkLeftovers`.
   */
  async #apply(
    name: string,
    after: RepositoryChange['after'],
    write: () => Promise<Result<void, Refusal>>,
    inherits = false,
  ): Promise<Result<readonly string[], Refusal>> {
    const { repositories, checkLeftovers, hooks } = this.#parts
    const { settings } = repositories
    const before = Object.hasOwn(settings, name) ? settings[name] : undefined
    const warnings = await checkLeftovers({ name, before, after }, inherits)
    if (!warnings.ok) return warnings
    const written = await hooks.apply(name, after, write)
    return written.ok ? warnings : written
  }

  async #describeWithWarnings(
    name: string,
    extraWarnings: readonly string[],
  ): Promise<Result<Listed, Refusal>> {
    const listed = await this.#describe(name)
    if (listed === undefined) return err(refusal('unavailable', `'${name}' was removed.`))
    const warnings = [...(listed.warnings ?? []), ...extraWarnings]
    return ok(warnings.length === 0 ? listed : { ...listed, warnings })
  }

  #describe(name: string): Promise<Listed | undefined> {
    return describeRepository(this.#parts.repositories, this.#parts.hooks, name)
  }

  async #write(
    operation: ControlOperation,
    revision?: Revision | 'absent',
  ): Promise<Result<void, Refusal>> {
    const { control, newRequestId } = this.#parts
    const preconditions = revision === undefined ? [] : [{ key: operation.key, revision }]
    const written = await control.write([operation], { preconditions, requestId: newRequestId() })
    await this.#reload()
    if (written.ok) return ok(undefined)
    if (written.error.kind !== 'conflict') return err(storeRefusal(written.error))
    return CONFLICT
  }

  /** Performs an atomic write that includes `public`, and plans it again after a conflict. */
  #writeWithPublic(
    plan: (stored: StoredRepositories) => Result<readonly ControlOperation[], Refusal>,
  ): Promise<Result<void, Refusal>> {
    const { control, newRequestId } = this.#parts
    return retryOnConflict(CONFLICT, async (): Promise<Result<void, Refusal> | 'conflict'> => {
      const before = await this.#reload()
      if (!before.ok) return before
      const planned = plan(before.value)
      if (!planned.ok) return planned
      if (planned.value.length === 0) return ok(undefined)
      const preconditions = planned.value.map(({ key }) => ({
        key,
        revision:
          before.value.get(key.slice(REPOSITORY_PREFIX.length))?.revision ?? ('absent' as const),
      }))
      const written = await control.write(planned.value, {
        preconditions,
        requestId: newRequestId(),
      })
      if (!written.ok) {
        return written.error.kind === 'conflict' ? 'conflict' : err(storeRefusal(written.error))
      }
      return ok(undefined)
    })
  }

  /** Reads the stored repositories, and applies them to this node's `Repositories`. */
  async #reload(): Promise<Result<StoredRepositories, Refusal>> {
    const listed = await this.#parts.control.list(KEY_PREFIX)
    return listed.ok ? ok(this.#use(listed.value)) : err(storeRefusal(listed.error))
  }

  #use(entries: readonly KeyedEntry[]): StoredRepositories {
    const { repositories } = this.#parts
    const stored = this.#decode(entries)
    const isOffline = entryAt(entries, OFFLINE_KEY) !== undefined
    if (stored === this.#applied?.stored && isOffline === this.#applied.isOffline) return stored
    this.#applied = { stored, isOffline }
    const added = Array.from(stored, ([name, { given }]) => ({ name, settings: settingsOf(given) }))
    repositories.use(added, isOffline, publicMembers(stored, repositories))
    return stored
  }
}

const settingsOf = oncePerObject(withDefaultSettings)

const CONFLICT = err(
  refusal('exists', 'Someone else has just changed the repository. Review it, and try again.'),
)

/** Returns the declared settings that matter to a cleanup, as a user would enter them. */
function declaredRulesOf({ name: _, ...settings }: Member): RawSettings {
  if (settings.type === 'hosted') return settings
  const { type, url, keepFilesAge = null, keepFilesUsed = null } = settings
  return { type, url, keepFilesAge, keepFilesUsed }
}

function nameTaken(name: string): Refusal {
  return refusal('exists', `A repository '${name}' already exists.`)
}

function validateChange(
  current: RawSettings,
  next: GivenRepository,
  changes: RawSettings,
): string | undefined {
  if (next.type !== current['type']) {
    return `It is a ${current['type']} repository, and its type cannot be changed.`
  }
  if (next.type !== 'proxy') return undefined
  const reusesPassword = next.password !== undefined && !('password' in changes)
  if (!reusesPassword) return undefined
  const isSameServer = originOf(next.url) === originOf(String(current['url']))
  if (isSameServer) return undefined
  return 'The new URL points to a different server, so the stored password cannot be reused: provide the password again.'
}

function originOf(url: string): string | undefined {
  return /^https?:\/\/[^/]+/.exec(url.toLowerCase())?.[0]
}
