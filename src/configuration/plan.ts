/**
 * Compares a configuration with a server's state, and lists the API calls that bring the server in
 * line. Performs no I/O.
 */

import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { AnyGrant } from '../api-types/grants.ts'
import { ALL_SETTINGS } from '../api-types/repository-settings.ts'
import type { Preview } from '../base/confirm-plan.ts'
import {
  type Configuration,
  type RepositoryEntry,
  resolveSecret,
  type Section,
  type ServerState,
  type TrustEntry,
  type Variables,
  type WebhookEntry,
} from './configuration.ts'
import { fieldsOf } from './write-file.ts'

/** Changed settings. Null restores the default. Passwords are unresolved secret references. */
export type SettingChanges = Readonly<Record<string, unknown>>

export type Call =
  | { readonly kind: 'add-repository' | 'set-repository'; readonly settings: SettingChanges }
  | ({ readonly kind: 'set-cleanup'; readonly settings: SettingChanges } & Preview)
  | { readonly kind: 'block'; readonly reason: string }
  | { readonly kind: 'grant' | 'revoke'; readonly grant: AnyGrant }
  | { readonly kind: 'trust'; readonly rule: TrustEntry }
  | { readonly kind: 'add-webhook'; readonly webhook: WebhookEntry }
  | { readonly kind: 'remove-repository' | 'unblock' | 'distrust' | 'remove-webhook' }

export type Change = {
  readonly action: 'add' | 'change' | 'remove'
  readonly section: Section
  readonly name: string
  /** One line per changed field. Secret references are shown unresolved. */
  readonly details: readonly string[]
  readonly calls: readonly Call[]
}

export type Plan = {
  readonly file: Configuration
  readonly state: ServerState
  readonly changes: readonly Change[]
  /** Warnings about lines in the file that are probably unintended. */
  readonly warnings?: readonly string[]
}

export type PlanOptions = {
  readonly prune: boolean
  /** Whether a new repository may take over what a removed one of its name has left. */
  readonly inherit?: boolean
  readonly variables: Variables
}

/**
 * Returns the changes in the order to apply them. New blocks, revoked grants and removed trust
 * rules come before the changes that can widen access, so that the wider access never applies
 * without these restrictions. Cleanup rules, which delete files, come after both. Revoked admin
 * grants are the exception, and come last.
 */
export function planChanges(
  desired: Configuration,
  state: ServerState,
  { prune, inherit = false, variables }: PlanOptions,
): readonly Change[] {
  const prunable = (section: Section) => (prune ? prunableNames(section, desired, state) : [])
  const removals = (section: Section, kind: 'unblock' | 'distrust' | 'remove-webhook') =>
    prunable(section).map((name) => removal(section, name, { kind }))
  const revocations = prunable('grants').map((name) =>
    removal('grants', name, { kind: 'revoke', grant: state.grants.get(name) as AnyGrant }),
  )
  const repositories = membersFirst(desired.repositories).flatMap((name) =>
    repositoryChanges(name, desired, state, inherit),
  )
  const trust = trustChanges(desired, state, { prune })
  const removed = new Set(prunable('repositories'))
  // Groups are removed before their members.
  const repositoryRemovals = membersFirst(state.repositories)
    .filter((name) => removed.has(name))
    .reverse()
    .map((name) => removal('repositories', name, { kind: 'remove-repository' }))
  return [
    ...blockChanges(desired, state),
    ...revocations.filter((change) => !revokesAdminGrant(change)),
    ...removals('trust', 'distrust'),
    ...removals('webhooks', 'remove-webhook'),
    ...trust.removals,
    ...repositories.filter((change) => !isCleanup(change)),
    ...repositoryRemovals,
    ...trust.additions,
    ...grantAdditions(desired, state),
    ...webhookChanges(desired, state, variables),
    ...removals('blocks', 'unblock'),
    ...repositories.filter(isCleanup),
    // The user who applies the file may depend on one of these admin grants.
    ...revocations.filter(revokesAdminGrant),
  ]
}

/** Returns the server's entries that are missing from the file, which `--prune` removes. */
export function prunableNames(
  section: Section,
  desired: Configuration,
  state: ServerState,
): string[] {
  const names = section === 'repositories' ? state.added : state[section].keys()
  return [...names].filter((name) => !desired[section].has(name))
}

/**
 * Returns the changes that send again each password that counts as unchanged, since it may be a new
 * one. Passwords whose variables are not set are left out.
 */
export function passwordChanges({ file, state }: Plan, variables: Variables): readonly Change[] {
  return [...file.repositories].flatMap(([name, wanted]): Change[] => {
    const { password = '' } = wanted
    const isUnchanged = passwordToCompare(state.repositories.get(name), wanted) === password
    if (!isUnchanged || state.declared.has(name) || !resolveSecret(password, variables)) return []
    const calls = [{ kind: 'set-repository', settings: { password } }] as const
    return [{ action: 'change', section: 'repositories', name, details: [], calls }]
  })
}

export function isCleanup({ calls }: Change): boolean {
  return calls[0]?.kind === 'set-cleanup'
}

function revokesAdminGrant({ calls: [call] }: Change): boolean {
  return call?.kind === 'revoke' && call.grant.action === 'administer'
}

function removal(section: Section, name: string, call: Call): Change {
  return { action: 'remove', section, name, details: [], calls: [call] }
}

/** Returns the repository names, ordered so that each group comes after its members. */
function membersFirst(repositories: Configuration['repositories']): readonly string[] {
  const seen = new Set<string>()
  const ordered: string[] = []
  const visit = (name: string) => {
    if (seen.has(name) || !repositories.has(name)) return
    seen.add(name)
    for (const member of repositories.get(name)?.members ?? []) visit(member)
    ordered.push(name)
  }
  const isGroup = (name: string) => repositories.get(name)?.type === 'group'
  const names = [...repositories.keys()]
  for (const name of names.filter((each) => !isGroup(each))) visit(name)
  for (const name of names.filter(isGroup)) visit(name)
  return ordered
}

export const CLEANUP_SETTINGS = new Set<string>(
  ALL_SETTINGS.filter(({ field }) => field?.form === 'cleanup').map(({ name }) => name),
)

/** Placeholder for the old value of a secret, which the server does not return. */
const STORED_SECRET = 'stored'

/** Plans one repository. Cleanup settings are a separate change, since they are applied later. */
function repositoryChanges(
  name: string,
  desired: Configuration,
  state: ServerState,
  inherit: boolean,
): Change[] {
  const wanted = desired.repositories.get(name) as RepositoryEntry
  const stored = state.repositories.get(name)
  const baseline = { ...stored, password: passwordToCompare(stored, wanted) }
  const fields = changedFields(baseline, wanted)
  const cleanup = Object.fromEntries(fields.filter(([key]) => CLEANUP_SETTINGS.has(key)))
  const settings = Object.fromEntries(fields.filter(([key]) => !CLEANUP_SETTINGS.has(key)))
  const isNew = stored === undefined
  const options = { ...publicMembership(name, desired), ...(inherit && { inherit }) }
  const call: Call = isNew
    ? { kind: 'add-repository', settings: { ...settings, ...options } }
    : { kind: 'set-repository', settings }
  const settingsChange: Change = {
    action: isNew ? 'add' : 'change',
    section: 'repositories',
    name,
    details: describeFieldChanges(baseline, settings),
    calls: [call],
  }
  const cleanupChange: Change = {
    action: 'change',
    section: 'repositories',
    name,
    details: describeFieldChanges(baseline, cleanup),
    calls: [{ kind: 'set-cleanup', settings: cleanup }],
  }
  return [settingsChange, cleanupChange].filter(({ details }) => details.length > 0)
}

/**
 * Returns the value that stands for the stored password, which the server does not reveal. While
 * the origin and username stay the same, this is the wanted password, so that it counts as
 * unchanged. Otherwise it is a placeholder, so that the password is sent again or removed.
 */
function passwordToCompare(stored: RepositoryEntry | undefined, wanted: RepositoryEntry) {
  if (stored?.password === undefined) return undefined
  const isSameAccount =
    stored.username === wanted.username &&
    URL.parse(stored.url ?? '')?.origin === URL.parse(wanted.url ?? '')?.origin
  if (isSameAccount && wanted.password !== undefined) return wanted.password
  return stored.password && STORED_SECRET
}

/**
 * Returns the setting that keeps a new repository out of `public`, if the file lists that group's
 * members without it. By default, the server adds every new hosted or proxy repository to `public`.
 */
function publicMembership(name: string, { repositories }: Configuration): SettingChanges {
  const members = repositories.get('public')?.members
  const isOmitted = members !== undefined && !members.includes(name)
  const isGroup = repositories.get(name)?.type === 'group'
  return isOmitted && !isGroup ? { joinsPublic: false } : {}
}

function blockChanges(desired: Configuration, state: ServerState): readonly Change[] {
  return [...desired.blocks].flatMap(([name, reason]): Change[] => {
    const before = state.blocks.get(name)
    if (before === reason) return []
    const action = before === undefined ? 'add' : 'change'
    const details = describeFieldChanges({ reason: before }, { reason })
    return [{ action, section: 'blocks', name, details, calls: [{ kind: 'block', reason }] }]
  })
}

/**
 * Plans trust rule changes. A changed rule is removed, which also removes its grants. It is then
 * added again with the grants that should remain.
 */
function trustChanges(
  desired: Configuration,
  state: ServerState,
  { prune }: Pick<PlanOptions, 'prune'>,
): { readonly removals: readonly Change[]; readonly additions: readonly Change[] } {
  const removals: Change[] = []
  const additions: Change[] = []
  for (const [name, rule] of desired.trust) {
    const before = state.trust.get(name)
    const {
      name: _,
      allGroups: __,
      ...fields
    } = Object.fromEntries(changedFields(before ?? {}, rule))
    const details = describeFieldChanges(before ?? {}, fields)
    if (details.length === 0) continue
    const keptGrants = [...state.grants]
      .filter(([, { subject }]) => subject === `trust:${name}`)
      .filter(([key]) => !prune || desired.grants.has(key))
      .map(([, grant]) => ({ kind: 'grant', grant }) as const)
    const calls = [{ kind: 'trust', rule } as const, ...keptGrants]
    const action = before === undefined ? 'add' : 'change'
    if (action === 'change') {
      removals.push({ action, section: 'trust', name, details: [], calls: [{ kind: 'distrust' }] })
    }
    additions.push({ action, section: 'trust', name, details, calls })
  }
  return { removals, additions }
}

function grantAdditions(desired: Configuration, state: ServerState): readonly Change[] {
  return [...desired.grants].flatMap(([name, grant]): Change[] => {
    const calls = [{ kind: 'grant', grant }] as const
    return state.grants.has(name)
      ? []
      : [{ action: 'add', section: 'grants', name, details: [], calls }]
  })
}

const WEBHOOK_REPLACED_NOTE =
  'The webhook gets a new signing secret, and its pending deliveries are dropped.'

function webhookChanges(
  desired: Configuration,
  state: ServerState,
  variables: Variables,
): Change[] {
  return [...desired.webhooks].flatMap(([name, webhook]): Change[] => {
    const before = state.webhooks.get(name)
    const url = resolveSecret(webhook.url, variables)
    const digest = state.webhookDigests.get(name)
    // A URL that cannot be compared counts as unchanged.
    const isSameUrl = url === undefined || digest === undefined || digest === hash('sha256', url)
    const oldUrl = isSameUrl ? webhook.url : STORED_SECRET
    const old = before === undefined ? {} : { ...before, url: oldUrl }
    const details = describeFieldChanges(old, Object.fromEntries(changedFields(old, webhook)))
    if (details.length === 0) return []
    const add = { kind: 'add-webhook', webhook } as const
    const section = 'webhooks'
    if (before === undefined) return [{ action: 'add', section, name, details, calls: [add] }]
    const calls = [{ kind: 'remove-webhook' }, add] as const
    return [
      { action: 'change', section, name, details: [...details, WEBHOOK_REPLACED_NOTE], calls },
    ]
  })
}

/** Returns the changed fields with their new values. Removed fields have the value null. */
function changedFields(before: object, after: object): readonly [string, unknown][] {
  const old = new Map(Object.entries(before))
  const next = new Map(Object.entries(after))
  // A JSON round trip gives TOML tables and response objects the same prototype.
  const normalise = (value: unknown) => JSON.parse(JSON.stringify(value ?? null))
  return [...new Set([...next.keys(), ...old.keys()])]
    .filter((key) => !isDeepStrictEqual(normalise(old.get(key)), normalise(next.get(key))))
    .map((key) => [key, next.get(key) ?? null])
}

/**
 * Maximum length of a displayed value. Longer values, such as certificates and keys, are truncated.
 */
const VALUE_LENGTH_MAX = 200

function describeFieldChanges(before: object, changes: object): readonly string[] {
  const format = (value: unknown) => {
    const text = JSON.stringify(value)
    return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text
  }
  const old = fieldsOf(before)
  return Object.entries(fieldsOf(changes)).map(([key, value]) => {
    if (value === null) return `${key} is removed (was ${format(old[key])})`
    const previous = old[key] === undefined ? '' : ` (was ${format(old[key])})`
    return `${key} = ${format(value)}${previous}`
  })
}
