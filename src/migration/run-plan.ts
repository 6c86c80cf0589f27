/**
 * Plans the changes of one migration run. Only differences from the record of earlier runs are
 * applied, so that changes made in Aether since then are kept. Does no I/O.
 */
import { scryptSync } from 'node:crypto'
import type { AnyGrant } from '../api-types/grants.ts'
import { snakeCase } from '../base/text.ts'
import {
  type Configuration,
  type RepositoryEntry,
  resolveSecret,
  type ServerState,
  type Variables,
  variableOf,
} from '../configuration/configuration.ts'
import { type Change, CLEANUP_SETTINGS, type Plan, planChanges } from '../configuration/plan.ts'
import { isSame, mergeEntry, pick, withExistingMembers } from './merge.ts'
import type { MigrationRecord } from './record.ts'

/** Kinds of changes that require the user's confirmation. */
export type Confirmable = 'restrictions' | 'cleanup'

export type RunInput = {
  /** The source server's configuration, with the user's edits to the configuration file. */
  readonly wanted: Configuration
  readonly state: ServerState
  readonly record: MigrationRecord
  readonly variables: Variables
}

/** The planned changes. `record` is the migration record after they are applied. */
export type RunPlan = Plan & {
  readonly record: MigrationRecord
  readonly remarks: readonly string[]
}

export function planRun(input: RunInput, confirmed?: Confirmable): RunPlan {
  return new RunPlanner(input, confirmed).plan()
}

/** Plans the additional changes that a confirmation allows, assuming that `first` is applied. */
export function planAfter(input: RunInput, first: RunPlan, confirmed: Confirmable): RunPlan {
  const repositories = new Map([...input.state.repositories, ...first.file.repositories])
  const grants = new Map([...input.state.grants, ...first.file.grants])
  const state = { ...input.state, repositories, grants }
  return planRun({ ...input, state, record: first.record }, confirmed)
}

const LOGIN_SETTINGS: ReadonlySet<string> = new Set(['username', 'bearer', 'header', 'password'])

/** Length of the password digest in the record, which is used to detect a changed password. */
const PASSWORD_DIGEST_BYTES = 16

/** Replaces the entry's password with `reference`, if both are set. */
function withPasswordReference<T extends Partial<RepositoryEntry>>(
  entry: T,
  reference: string | undefined,
): T {
  if (!entry.password || reference === undefined) return entry
  return { ...entry, password: reference }
}

/**
 * Record values for grants. The migration may revoke a grant that it `added`, but not a grant that
 * it `found` on the server.
 */
const ADDED = 'added'
const FOUND = 'found'

class RunPlanner {
  readonly #input: RunInput
  readonly #confirmed: Confirmable | undefined
  readonly #record: Map<string, string>
  readonly #remarks: string[] = []
  /** The server's repositories, with the password removed wherever it must be sent again. */
  readonly #compared: Map<string, RepositoryEntry>

  constructor(input: RunInput, confirmed: Confirmable | undefined) {
    this.#input = input
    this.#confirmed = confirmed
    this.#record = new Map(input.record)
    this.#compared = new Map(input.state.repositories)
  }

  plan(): RunPlan {
    const { wanted, state, variables } = this.#input
    const merged = [...wanted.repositories].flatMap(([name, entry]) => {
      const after = this.#mergeRepository(name, entry)
      return after === undefined ? [] : [[name, after] as const]
    })
    const repositories = withExistingMembers(new Map(merged), state.repositories)
    const file = {
      repositories,
      grants: this.#planGrants(repositories),
      blocks: this.#recordChangedEntries('blocks', wanted.blocks),
      trust: this.#recordChangedEntries('trust', wanted.trust),
      webhooks: this.#recordChangedEntries('webhooks', wanted.webhooks),
    }
    const compared = { ...state, repositories: this.#compared }
    const changes = planChanges(file, compared, { prune: false, variables })
    // Revoke last, because the current user may be an administrator through one of these grants.
    const all = [...changes, ...this.#planRevocations(repositories)]
    return { file, state, changes: all, record: this.#record, remarks: this.#remarks }
  }

  #mergeRepository(name: string, wanted: RepositoryEntry): RepositoryEntry | undefined {
    const key = `repositories ${name}`
    const recordedJson = this.#record.get(key)
    const lastMigrated =
      recordedJson === undefined ? undefined : (JSON.parse(recordedJson) as RepositoryEntry)
    const current = this.#input.state.repositories.get(name)
    if (lastMigrated !== undefined && current === undefined) {
      this.#remarks.push(
        `${name} is skipped because it was removed from this server. To add it again: aether repo add`,
      )
      return undefined
    }
    const allowed = this.#withoutUnconfirmed(wanted, lastMigrated, current)
    const theirs = this.#withLogin(name, allowed, lastMigrated)
    this.#record.set(key, JSON.stringify(theirs))
    if (current === undefined) return theirs
    // The server does not know the password's variable name. Use the source's secret reference in
    // all three versions, so that the merge finds no false change.
    const ours = withPasswordReference(current, theirs.password)
    const base = withPasswordReference(
      lastMigrated ?? this.#firstBase(theirs, ours),
      theirs.password,
    )
    const { entry, conflicts } = mergeEntry(base, theirs, ours)
    for (const setting of conflicts) {
      const value = JSON.stringify(theirs[setting as keyof RepositoryEntry]) ?? 'removed'
      this.#remarks.push(
        `${name}: ${snakeCase(setting)} keeps the value set in Aether. The migration did not apply a conflicting change from the source server or the configuration file, where the setting is now ${value}. To change the setting in Aether: aether repo set`,
      )
    }
    return entry
  }

  /**
   * Returns the merge base for the first migration into an existing repository. With this base, the
   * merge applies the source's settings and keeps the others, with two exceptions. It removes
   * cleanup rules, because they could delete copied files. It also removes a group's empty hosted
   * members, such as the default repositories of a new server.
   */
  #firstBase(theirs: RepositoryEntry, ours: RepositoryEntry): Partial<RepositoryEntry> {
    const { wanted, state } = this.#input
    const isUnused = (name: string) =>
      state.repositories.get(name)?.type === 'hosted' && !state.nonEmpty.has(name)
    const members = ours.members?.filter((name) => wanted.repositories.has(name) || isUnused(name))
    return { ...pick(ours, (key) => key in theirs || CLEANUP_SETTINGS.has(key)), members }
  }

  /**
   * Keeps unconfirmed settings at their last migrated values, so the next run offers them again.
   */
  #withoutUnconfirmed(
    wanted: RepositoryEntry,
    lastMigrated: RepositoryEntry | undefined,
    current: RepositoryEntry | undefined,
  ): RepositoryEntry {
    const unconfirmed = new Set<string>()
    const hasSameCleanup = [...CLEANUP_SETTINGS].every((key) =>
      isSame(Object(wanted)[key], Object(current)[key]),
    )
    if (this.#confirmed !== 'cleanup' && !hasSameCleanup) {
      for (const key of CLEANUP_SETTINGS) unconfirmed.add(key)
    }
    if (this.#confirmed !== 'restrictions' && current?.type === 'hosted') {
      if (wanted.adminOnly && !current.adminOnly) unconfirmed.add('adminOnly')
      const isNarrower = wanted.versions !== 'any' && wanted.versions !== current.versions
      if (lastMigrated !== undefined && isNarrower) unconfirmed.add('versions')
    }
    return withSettingsOf(lastMigrated, wanted, unconfirmed)
  }

  /**
   * Resolves a proxy's credentials. Nexus does not reveal passwords, so the credentials stay
   * unchanged unless the user provides the password. They also stay unchanged if the server reads
   * the password from its own file or variable. A changed password is sent again.
   */
  #withLogin(
    name: string,
    wanted: RepositoryEntry,
    lastMigrated: RepositoryEntry | undefined,
  ): RepositoryEntry {
    if (wanted.password === undefined) return wanted
    const current = this.#input.state.repositories.get(name)
    const hasOwnPassword = Boolean(current?.passwordFile ?? current?.passwordVariable)
    const password = resolveSecret(wanted.password, this.#input.variables)
    if (hasOwnPassword) return withSettingsOf(lastMigrated, wanted, LOGIN_SETTINGS)
    if (password === undefined) {
      if (current?.password === undefined) {
        this.#remarks.push(
          `${name}: no credentials are sent to the upstream yet. Set the environment variable ${variableOf(wanted.password)} to the password, and run the command again.`,
        )
      }
      return withSettingsOf(lastMigrated, wanted, LOGIN_SETTINGS)
    }
    const key = `passwords ${name}`
    const salt = `${name} ${wanted.url}`
    const digest = scryptSync(password, salt, PASSWORD_DIGEST_BYTES).toString('hex')
    if (current !== undefined && this.#record.get(key) !== digest) {
      this.#compared.set(name, { ...current, password: undefined })
    }
    this.#record.set(key, digest)
    return wanted
  }

  /** Returns the grants to apply: new grants, and migrated grants that still exist in Aether. */
  #planGrants(repositories: Configuration['repositories']): Configuration['grants'] {
    const { wanted, state } = this.#input
    const grants = new Map<string, AnyGrant>()
    for (const [name, grant] of wanted.grants) {
      const { repository } = grant
      const key = `grants ${name}`
      const isGrantedHere = state.grants.has(name)
      const repositoryExists =
        !repository || repositories.has(repository) || state.repositories.has(repository)
      const wasRevokedHere = this.#record.has(key) && !isGrantedHere
      if (!repositoryExists || wasRevokedHere) continue
      grants.set(name, grant)
      if (!this.#record.has(key)) this.#record.set(key, isGrantedHere ? FOUND : ADDED)
    }
    return grants
  }

  /**
   * Returns the revocations for migrated grants that the source has dropped. Revoking anything but
   * read access needs confirmation. A repository that is only skipped in this run, such as an
   * offline repository, keeps its grants.
   */
  #planRevocations(repositories: Configuration['repositories']): readonly Change[] {
    const { wanted, state, record } = this.#input
    return [...record].flatMap(([key, origin]): Change[] => {
      const name = /^grants (.*)/s.exec(key)?.[1]
      if (name === undefined || wanted.grants.has(name)) return []
      const grant = origin === ADDED ? state.grants.get(name) : undefined
      if (grant === undefined) {
        this.#record.delete(key)
        return []
      }
      const isRepositorySkipped =
        grant.repository !== undefined && !repositories.has(grant.repository)
      const needsConfirmation = grant.action !== 'read' && this.#confirmed !== 'restrictions'
      if (isRepositorySkipped || needsConfirmation) return []
      this.#record.delete(key)
      const calls = [{ kind: 'revoke', grant }] as const
      return [{ action: 'remove', section: 'grants', name, details: [], calls }]
    })
  }

  /** Returns the section's entries that are new or edited since the last run, and records them. */
  #recordChangedEntries<T>(
    section: string,
    entries: ReadonlyMap<string, T>,
  ): ReadonlyMap<string, T> {
    const changed = [...entries].filter(
      ([name, entry]) => this.#record.get(`${section} ${name}`) !== JSON.stringify(entry),
    )
    for (const [name, entry] of changed)
      this.#record.set(`${section} ${name}`, JSON.stringify(entry))
    return new Map(changed)
  }
}

/** Returns `entry` with the given settings taken from `other`. */
function withSettingsOf(
  other: RepositoryEntry | undefined,
  entry: RepositoryEntry,
  settings: ReadonlySet<string>,
): RepositoryEntry {
  return {
    ...pick(entry, (key) => !settings.has(key)),
    ...pick(other ?? {}, (key) => settings.has(key)),
    type: entry.type,
  }
}
