/**
 * What one run changes: only what differs from the record of earlier runs, so that nothing is
 * undone that has happened here since. Pure.
 */
import { scryptSync } from 'node:crypto'
import type { Grant } from '../api-types/grants.ts'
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

/** The changes that wait until somebody has confirmed them. */
export type Confirmable = 'restrictions' | 'cleanup'

export type RunInput = {
  /** The other server's configuration, with the edits of the file. */
  readonly wanted: Configuration
  readonly state: ServerState
  readonly record: MigrationRecord
  readonly variables: Variables
}

/** `record` is the one after the changes. */
export type RunPlan = Plan & {
  readonly record: MigrationRecord
  readonly remarks: readonly string[]
}

export function planRun(input: RunInput, confirmed?: Confirmable): RunPlan {
  return new RunPlanner(input, confirmed).plan()
}

/** What a confirmation adds, once the changes of `first` are made. */
export function planAfter(input: RunInput, first: RunPlan, confirmed: Confirmable): RunPlan {
  const repositories = new Map([...input.state.repositories, ...first.file.repositories])
  const grants = new Map([...input.state.grants, ...first.file.grants])
  const state = { ...input.state, repositories, grants }
  return planRun({ ...input, state, record: first.record }, confirmed)
}

const LOGIN_SETTINGS: ReadonlySet<string> = new Set(['username', 'bearer', 'header', 'password'])

/** A grant that the server had before is not the migration's to revoke. */
const [ADDED, FOUND] = ['added', 'found']

class RunPlanner {
  readonly #input: RunInput
  readonly #confirmed: Confirmable | undefined
  readonly #record: Map<string, string>
  readonly #remarks: string[] = []
  /** The server's repositories, without the passwords that are to be sent again. */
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
      const after = this.#repository(name, entry)
      return after === undefined ? [] : [[name, after] as const]
    })
    const repositories = withExistingMembers(new Map(merged), state.repositories)
    const file = {
      repositories,
      grants: this.#grants(repositories),
      blocks: this.#changed('blocks', wanted.blocks),
      trust: this.#changed('trust', wanted.trust),
      webhooks: this.#changed('webhooks', wanted.webhooks),
    }
    const compared = { ...state, repositories: this.#compared }
    const changes = planChanges(file, compared, { prune: false, variables })
    // Revocations come last: whoever migrates may be an administrator by one of these grants.
    const all = [...changes, ...this.#revocations(repositories)]
    return { file, state, changes: all, record: this.#record, remarks: this.#remarks }
  }

  #repository(name: string, wanted: RepositoryEntry): RepositoryEntry | undefined {
    const key = `repositories ${name}`
    const noted = this.#record.get(key)
    const brought = noted === undefined ? undefined : (JSON.parse(noted) as RepositoryEntry)
    const here = this.#input.state.repositories.get(name)
    if (brought !== undefined && here === undefined) {
      this.#remarks.push(
        `${name} is skipped because it was removed from this server. To add it again: aether repo add`,
      )
      return undefined
    }
    const theirs = this.#withLogin(name, this.#withoutUnconfirmed(wanted, brought, here), brought)
    this.#record.set(key, JSON.stringify(theirs))
    if (here === undefined) return theirs
    // The server does not know which variable had its password.
    const ours = { ...here, password: here.password && (theirs.password ?? here.password) }
    const base = brought ?? this.#firstBase(theirs, ours)
    const password = base.password && (theirs.password ?? base.password)
    const { entry, conflicts } = mergeEntry({ ...base, password }, theirs, ours)
    for (const setting of conflicts) {
      const value = JSON.stringify(theirs[setting as keyof RepositoryEntry]) ?? 'removed'
      this.#remarks.push(
        `${name}: ${snakeCase(setting)} keeps the value set in Aether. The migration did not apply a conflicting change from the source server or the configuration file, where the setting is now ${value}. To change the setting in Aether: aether repo set`,
      )
    }
    return entry
  }

  /**
   * The first run for a repository that exists sets what the other server has, and leaves the rest.
   * Only clean-up rules go, which would take copied files, and the unused members of a new server.
   */
  #firstBase(theirs: RepositoryEntry, ours: RepositoryEntry): Partial<RepositoryEntry> {
    const { wanted, state } = this.#input
    const isUnused = (name: string) =>
      state.repositories.get(name)?.type === 'hosted' && !state.filled.has(name)
    const members = ours.members?.filter((name) => wanted.repositories.has(name) || isUnused(name))
    return { ...pick(ours, (key) => key in theirs || CLEANUP_SETTINGS.has(key)), members }
  }

  /** What is not confirmed stays as it was brought, and so is offered again by the next run. */
  #withoutUnconfirmed(
    wanted: RepositoryEntry,
    brought: RepositoryEntry | undefined,
    here: RepositoryEntry | undefined,
  ): RepositoryEntry {
    const waiting = new Set<string>()
    const isSetHere = [...CLEANUP_SETTINGS].every((key) =>
      isSame(Object(wanted)[key], Object(here)[key]),
    )
    if (this.#confirmed !== 'cleanup' && !isSetHere) {
      for (const key of CLEANUP_SETTINGS) waiting.add(key)
    }
    if (this.#confirmed !== 'restrictions' && here?.type === 'hosted') {
      if (wanted.adminOnly && !here.adminOnly) waiting.add('adminOnly')
      const isNarrower = wanted.versions !== 'any' && wanted.versions !== here.versions
      if (brought !== undefined && isNarrower) waiting.add('versions')
    }
    return withSettingsOf(brought, wanted, waiting)
  }

  /** Nexus tells no password. Without it a login stays as it is; a new password is sent. */
  #withLogin(
    name: string,
    wanted: RepositoryEntry,
    brought: RepositoryEntry | undefined,
  ): RepositoryEntry {
    if (wanted.password === undefined) return wanted
    const here = this.#input.state.repositories.get(name)
    const hasOwn = Boolean(here?.passwordFile ?? here?.passwordVariable)
    const password = resolveSecret(wanted.password, this.#input.variables)
    if (password === undefined || hasOwn) {
      if (!hasOwn && here?.password === undefined) {
        this.#remarks.push(
          `${name}: no credentials are sent to the upstream yet. Set the environment variable ${variableOf(wanted.password)} to the password, and run the command again.`,
        )
      }
      return withSettingsOf(brought, wanted, LOGIN_SETTINGS)
    }
    const key = `passwords ${name}`
    const digest = scryptSync(password, `${name} ${wanted.url}`, 16).toString('hex')
    if (here !== undefined && this.#record.get(key) !== digest) {
      this.#compared.set(name, { ...here, password: undefined })
    }
    this.#record.set(key, digest)
    return wanted
  }

  /** The grants that no earlier run has brought, and those that still hold. */
  #grants(repositories: Configuration['repositories']): Configuration['grants'] {
    const { wanted, state } = this.#input
    const grants = new Map<string, Grant>()
    for (const [name, grant] of wanted.grants) {
      const { repository } = grant
      const key = `grants ${name}`
      const isHere = state.grants.has(name)
      const exists =
        !repository || repositories.has(repository) || state.repositories.has(repository)
      if (!exists || (this.#record.has(key) && !isHere)) continue
      grants.set(name, grant)
      if (!this.#record.has(key)) this.#record.set(key, isHere ? FOUND : ADDED)
    }
    return grants
  }

  /** A repository that is only left out of this run, such as an offline one, keeps its grants. */
  #revocations(repositories: Configuration['repositories']): readonly Change[] {
    const { wanted, state, record } = this.#input
    return [...record].flatMap(([key, origin]): Change[] => {
      const name = /^grants (.*)/s.exec(key)?.[1]
      if (name === undefined || wanted.grants.has(name)) return []
      const grant = origin === ADDED ? state.grants.get(name) : undefined
      if (grant?.repository !== undefined && !repositories.has(grant.repository)) return []
      if (grant && grant.action !== 'read' && this.#confirmed !== 'restrictions') return []
      this.#record.delete(key)
      if (grant === undefined) return []
      const calls = [{ kind: 'revoke', grant }] as const
      return [{ action: 'remove', section: 'grants', name, details: [], calls }]
    })
  }

  /** The entries of the file that are new, or were edited since the last run. */
  #changed<T>(section: string, entries: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
    const changed = [...entries].filter(
      ([name, entry]) => this.#record.get(`${section} ${name}`) !== JSON.stringify(entry),
    )
    for (const [name, entry] of changed)
      this.#record.set(`${section} ${name}`, JSON.stringify(entry))
    return new Map(changed)
  }
}

/** `entry` with the values that `other` has for these settings. */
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
