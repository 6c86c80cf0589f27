/** Compares a configuration with a server's, and lists the calls that make them equal. Pure. */
import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Grant } from '../api-types/grants.ts'
import { ALL_SETTINGS } from '../api-types/repository-settings.ts'
import type { TrustRule } from '../api-types/trust.ts'
import {
  type Configuration,
  type RepositoryEntry,
  resolveSecret,
  type Section,
  type ServerState,
  type Variables,
  type WebhookEntry,
} from './configuration.ts'
import { fieldsOf } from './write-file.ts'

/** Null restores a default. A password is still a secret reference. */
export type SettingChanges = Readonly<Record<string, unknown>>

export type Call =
  | { readonly kind: 'add-repository' | 'set-repository'; readonly settings: SettingChanges }
  | { readonly kind: 'set-cleanup'; readonly settings: SettingChanges }
  | { readonly kind: 'block'; readonly reason: string }
  | { readonly kind: 'grant' | 'revoke'; readonly grant: Grant }
  | { readonly kind: 'trust'; readonly rule: TrustRule }
  | { readonly kind: 'add-webhook'; readonly webhook: WebhookEntry }
  | { readonly kind: 'remove-repository' | 'unblock' | 'distrust' | 'remove-webhook' }

export type Change = {
  readonly action: 'add' | 'change' | 'remove'
  readonly section: Section
  readonly name: string
  /** A line for each field, without secrets. */
  readonly details: readonly string[]
  readonly calls: readonly Call[]
}

export type Plan = {
  readonly file: Configuration
  readonly state: ServerState
  readonly changes: readonly Change[]
  /** On lines of the file that are probably not meant. */
  readonly warnings?: readonly string[]
}

export type PlanOptions = { readonly prune: boolean; readonly variables: Variables }

/**
 * The changes in the order in which they are made: what closes comes before what opens, so that at
 * no time more is allowed than before or after. Rules that delete come last.
 */
export function planChanges(
  wanted: Configuration,
  state: ServerState,
  { prune, variables }: PlanOptions,
): readonly Change[] {
  const unnamed = (section: Section) => (prune ? unnamedIn(section, wanted, state) : [])
  const removals = (section: Section, kind: 'unblock' | 'distrust' | 'remove-webhook') =>
    unnamed(section).map((name) => removal(section, name, { kind }))
  const revocations = (isOfAdmin: boolean) =>
    unnamed('grants').flatMap((name) => {
      const grant = state.grants.get(name) as Grant
      const isNow = isOfAdmin === (grant.action === 'administer')
      return isNow ? [removal('grants', name, { kind: 'revoke', grant })] : []
    })
  const repositories = membersFirst(wanted.repositories).flatMap((name) =>
    repositoryChanges(name, wanted, state),
  )
  const trust = trustChanges(wanted, state, prune)
  const removed = new Set(unnamed('repositories'))
  return [
    ...blockChanges(wanted, state),
    ...revocations(false),
    ...removals('trust', 'distrust'),
    ...removals('webhooks', 'remove-webhook'),
    ...trust.filter(({ calls }) => calls[0]?.kind === 'distrust'),
    ...repositories.filter((change) => !isCleanup(change)),
    ...membersFirst(state.repositories)
      .filter((name) => removed.has(name))
      .reverse()
      .map((name) => removal('repositories', name, { kind: 'remove-repository' })),
    ...trust.filter(({ calls }) => calls[0]?.kind === 'trust'),
    ...grantAdditions(wanted, state),
    ...webhookChanges(wanted, state, variables),
    ...removals('blocks', 'unblock'),
    ...repositories.filter(isCleanup),
    // Whoever applies the file may be an administrator by one of these.
    ...revocations(true),
  ]
}

/** What the server has, the file does not name, and `--prune` removes. */
export function unnamedIn(section: Section, wanted: Configuration, state: ServerState): string[] {
  const names = section === 'repositories' ? state.added : state[section].keys()
  return [...names].filter((name) => !wanted[section].has(name))
}

export function isCleanup({ calls }: Change): boolean {
  return calls[0]?.kind === 'set-cleanup'
}

function removal(section: Section, name: string, call: Call): Change {
  return { action: 'remove', section, name, details: [], calls: [call] }
}

/** The names, each group after all that it consists of. */
function membersFirst(repositories: Configuration['repositories']): readonly string[] {
  const [seen, ordered] = [new Set<string>(), [] as string[]]
  const visit = (name: string) => {
    if (seen.has(name) || !repositories.has(name)) return
    seen.add(name)
    for (const member of repositories.get(name)?.members ?? []) visit(member)
    ordered.push(name)
  }
  const isGroup = (name: string) => repositories.get(name)?.type === 'group'
  const names = [...repositories.keys()]
  for (const name of [...names.filter((each) => !isGroup(each)), ...names]) visit(name)
  return ordered
}

export const CLEANUP_SETTINGS = new Set<string>(
  ALL_SETTINGS.filter(({ field }) => field?.form === 'cleanup').map(({ name }) => name),
)

function repositoryChanges(name: string, wanted: Configuration, state: ServerState): Change[] {
  const after = wanted.repositories.get(name) as RepositoryEntry
  const before = state.repositories.get(name)
  // A stored password cannot be compared. It is sent again only for another server or user.
  const isKept =
    before?.password !== undefined &&
    after.password !== undefined &&
    before.username === after.username &&
    URL.parse(before.url ?? '')?.origin === URL.parse(after.url ?? '')?.origin
  const old = { ...before, password: isKept ? after.password : before?.password && 'stored' }
  const changes = changedFields(old, after)
  const part = (isOfCleanup: boolean) =>
    Object.fromEntries(changes.filter(([key]) => CLEANUP_SETTINGS.has(key) === isOfCleanup))
  const change = (kind: 'add-repository' | 'set-repository' | 'set-cleanup', settings: object) => {
    const action = kind === 'add-repository' ? 'add' : 'change'
    const details = detailsOf(old, settings)
    const isLeftOut = wanted.repositories.get('public')?.members?.includes(name) === false
    const staysOut = action === 'add' && after.type !== 'group' && isLeftOut
    const call = { kind, settings: { ...settings, ...(staysOut && { joinsPublic: false }) } }
    return { action, section: 'repositories', name, details, calls: [call] } as const
  }
  return [
    change(before === undefined ? 'add-repository' : 'set-repository', part(false)),
    change('set-cleanup', part(true)),
  ].filter(({ details }) => details.length > 0)
}

function blockChanges(wanted: Configuration, state: ServerState): readonly Change[] {
  return [...wanted.blocks].flatMap(([name, reason]): Change[] => {
    const before = state.blocks.get(name)
    if (before === reason) return []
    const action = before === undefined ? 'add' : 'change'
    const details = detailsOf({ reason: before }, { reason })
    return [{ action, section: 'blocks', name, details, calls: [{ kind: 'block', reason }] }]
  })
}

/** A changed rule is removed with its grants, and added again with those that are to stay. */
function trustChanges(wanted: Configuration, state: ServerState, prune: boolean): Change[] {
  return [...wanted.trust].flatMap(([name, rule]): Change[] => {
    const before = state.trust.get(name)
    const { name: _, ...fields } = Object.fromEntries(changedFields(before ?? {}, rule))
    const details = detailsOf(before ?? {}, fields)
    if (details.length === 0) return []
    const kept = [...state.grants]
      .filter(
        ([key, { subject }]) => subject === `trust:${name}` && (!prune || wanted.grants.has(key)),
      )
      .map(([, grant]) => ({ kind: 'grant', grant }) as const)
    const calls = [{ kind: 'trust', rule } as const, ...kept]
    if (before === undefined) return [{ action: 'add', section: 'trust', name, details, calls }]
    return [
      { action: 'change', section: 'trust', name, details: [], calls: [{ kind: 'distrust' }] },
      { action: 'change', section: 'trust', name, details, calls },
    ]
  })
}

function grantAdditions(wanted: Configuration, state: ServerState): readonly Change[] {
  return [...wanted.grants].flatMap(([name, grant]): Change[] => {
    const calls = [{ kind: 'grant', grant }] as const
    return state.grants.has(name)
      ? []
      : [{ action: 'add', section: 'grants', name, details: [], calls }]
  })
}

const REPLACED = 'The webhook gets a new signing secret, and its pending deliveries are dropped.'

function webhookChanges(wanted: Configuration, state: ServerState, variables: Variables): Change[] {
  return [...wanted.webhooks].flatMap(([name, webhook]): Change[] => {
    const before = state.webhooks.get(name)
    const url = resolveSecret(webhook.url, variables)
    const digest = state.webhookDigests.get(name)
    const isSameUrl = url === undefined || digest === undefined || digest === hash('sha256', url)
    const old = before === undefined ? {} : { ...before, url: isSameUrl ? webhook.url : 'stored' }
    const details = detailsOf(old, Object.fromEntries(changedFields(old, webhook)))
    if (details.length === 0) return []
    const add = { kind: 'add-webhook', webhook } as const
    const section = 'webhooks'
    if (before === undefined) return [{ action: 'add', section, name, details, calls: [add] }]
    const calls = [{ kind: 'remove-webhook' }, add] as const
    return [{ action: 'change', section, name, details: [...details, REPLACED], calls }]
  })
}

/** The fields that differ with their new values, and null for those that go. */
function changedFields(before: object, after: object): readonly [string, unknown][] {
  const [old, next] = [new Map(Object.entries(before)), new Map(Object.entries(after))]
  // JSON gives the tables of TOML and of a server's answer the same prototype.
  const plain = (value: unknown) => JSON.parse(JSON.stringify(value ?? null))
  return [...new Set([...next.keys(), ...old.keys()])]
    .filter((key) => !isDeepStrictEqual(plain(old.get(key)), plain(next.get(key))))
    .map((key) => [key, next.get(key) ?? null])
}

/** A line on a screen. Certificates and keys are longer. */
const VALUE_LENGTH_MAX = 200

function detailsOf(before: object, changes: object): readonly string[] {
  const shown = (value: unknown) => {
    const text = JSON.stringify(value)
    return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text
  }
  const old = fieldsOf(before)
  return Object.entries(fieldsOf(changes)).map(([key, value]) => {
    if (value === null) return `${key} is removed (was ${shown(old[key])})`
    return `${key} = ${shown(value)}${old[key] === undefined ? '' : ` (was ${shown(old[key])})`}`
  })
}
