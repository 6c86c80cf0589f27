/** Migrates the source server's local users. Passwords cannot be read, so each user gets a link. */
import { appendFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { addUser, changeUser } from '../api-types/local-users.ts'
import { listTokens } from '../api-types/tokens.ts'
import { listUsers, type User } from '../api-types/users.ts'
import { passwordLink } from '../base/password-link.ts'
import { err, ok, type Result } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import { showCount } from '../base/text.ts'
import { callApi } from '../client/api.ts'
import type { Caller } from '../client/caller.ts'
import { type Failure, fileFailure } from '../client/failure.ts'
import { plain } from '../client/plain.ts'
import type { Server } from '../client/server.ts'
import { describeGroups, loopbackWarnings } from '../safeguards/user-text.ts'

/** Maximum length of a token name before a numeric suffix. A name has at most 63 characters. */
const TOKEN_STEM_LENGTH_MAX = 60

export type MigratedUser = { readonly name: string; readonly groups: readonly string[] }

type UserChange = MigratedUser & { readonly action: 'add' | 'change' }

/** Each migrated user's groups at the source, joined by newlines, by user name. */
type MigratedGroups = ReadonlyMap<string, string>

export type UserPlan = {
  readonly changes: readonly UserChange[]
  readonly lines: readonly string[]
  readonly remarks: readonly string[]
  /** State to pass to the next run as `earlier`, once the changes are applied. */
  readonly record: MigratedGroups
}

/**
 * Plans the user changes. Includes only what has changed at the source since the `earlier` run, so
 * that changes made in Aether are kept.
 */
export async function planUsers(
  users: readonly MigratedUser[],
  earlier: MigratedGroups,
  server: Server,
): Promise<Result<UserPlan, Failure>> {
  const listed = await callApi(server, listUsers)
  if (!listed.ok) return listed
  const existing = new Map(listed.value.users.map((user) => [user.name, user]))
  const isLocalHere = (name: string) => existing.get(name)?.isLocal === true

  const remarks: string[] = []
  const migrated: MigratedUser[] = []
  for (const user of users) {
    const current = existing.get(user.name)
    if (!earlier.has(user.name) && current !== undefined && !isSameUser(current, user)) {
      remarks.push(remarkOnNameConflict(current, user))
    } else {
      migrated.push(user)
    }
  }
  const changes = migrated.flatMap(
    (user) => changeFor(user, earlier.get(user.name), existing.get(user.name)) ?? [],
  )
  const record = new Map(earlier)
  for (const { name, groups } of migrated) record.set(name, groups.join('\n'))

  const active = new Set(users.map(({ name }) => name))
  const removed = [...earlier.keys()].filter((name) => !active.has(name) && isLocalHere(name))
  for (const name of removed) {
    remarks.push(
      `The user ${name} was removed or disabled on the source server, but still exists here. To remove them: aether user remove ${shellWord(name)}`,
    )
  }
  const demoted = migrated
    .filter((user) => isLocalHere(user.name) && hasLostGroup(user, earlier.get(user.name)))
    .map(({ name }) => name)
  const tokenRemarks = await remarksOnTokens([...demoted, ...removed], server)
  if (!tokenRemarks.ok) return tokenRemarks
  remarks.push(...tokenRemarks.value)
  const lines = changes.map(({ action, name, groups }) =>
    plain(`${action} user ${name}, ${describeGroups(groups)}`),
  )
  return ok({ changes, lines, remarks, record })
}

/**
 * Returns the change that a user needs, if any. `earlierGroups` is undefined if the user has not
 * been migrated before, and `current` if the user does not exist in Aether.
 */
function changeFor(
  user: MigratedUser,
  earlierGroups: string | undefined,
  current: User | undefined,
): UserChange | undefined {
  if (earlierGroups === undefined) {
    return current === undefined ? { action: 'add', ...user } : undefined
  }
  if (!current?.isLocal) return undefined
  const groups = mergeGroups(earlierGroups.split('\n'), user.groups, current.groups)
  if (isSameUser(current, { ...user, groups })) return undefined
  return { action: 'change', ...user, groups }
}

function hasLostGroup({ groups }: MigratedUser, earlierGroups = ''): boolean {
  return earlierGroups.split('\n').some((group) => group !== '' && !groups.includes(group))
}

/**
 * Warns about the tokens of users who have lost permissions at the source. The token script copies
 * a user's permissions once, and later changes to the user do not affect the token.
 */
async function remarksOnTokens(
  users: readonly string[],
  server: Server,
): Promise<Result<readonly string[], Failure>> {
  if (users.length === 0) return ok([])
  const listed = await callApi(server, listTokens)
  if (!listed.ok) return listed
  const names = new Set(users.map(tokenStemOf))
  const tokens = listed.value.tokens.filter(({ name }) => names.has(name))
  return ok(
    tokens.map(
      ({ name }) =>
        `The token ${name} still has permissions that its user no longer has on the source server. To revoke it: aether token revoke ${shellWord(name)}`,
    ),
  )
}

/**
 * Returns the preferred token name for a user. The token script adds a numeric suffix if the name
 * is already taken.
 */
export function tokenStemOf(userName: string): string {
  const valid = userName.toLowerCase().replace(/[^a-z0-9_-]/g, '-')
  return valid.replace(/^[_-]+/, '').slice(0, TOKEN_STEM_LENGTH_MAX) || 'user'
}

/**
 * Applies the plan and returns the lines to print. Appends each password link to the file
 * immediately, because the server returns it only once.
 */
export async function applyUserPlan(
  { changes }: UserPlan,
  linksPath: string,
  { server, environment }: Caller,
): Promise<Result<readonly string[], Failure>> {
  const lines: string[] = []
  let linkCount = 0
  let serverUrl = server.url
  for (const { action, name, groups } of changes) {
    if (action === 'change') {
      const changed = await callApi(server, changeUser, { params: { name }, body: { groups } })
      if (!changed.ok) return changed
      continue
    }
    const added = await callApi(server, addUser, { body: { name, groups } })
    if (!added.ok) {
      if (added.error.statusCode !== 409) return added
      lines.push(plain(`The user ${name} is skipped: ${added.error.message}`))
      continue
    }
    serverUrl = added.value.publicUrl ?? server.url
    const link = passwordLink({ serverUrl, username: name, code: added.value.code })
    try {
      await appendFile(resolve(environment.cwd, linksPath), `${name} ${link}\n`, {
        mode: 0o600,
        flush: true,
      })
    } catch (cause) {
      const next = `For a new link: aether user reset ${shellWord(name)}`
      return err({ ...fileFailure(linksPath, cause), next })
    }
    linkCount += 1
  }
  const summary = `Added ${showCount(linkCount, 'user')}. Send each user their password link from ${linksPath}, then delete that file. The links are valid for seven days.`
  return ok(linkCount === 0 ? lines : [...lines, summary, ...loopbackWarnings(serverUrl)])
}

/** Applies the source's group changes, from `before` to `now`, to the user's groups in Aether. */
function mergeGroups(
  before: readonly string[],
  now: readonly string[],
  current: readonly string[],
): readonly string[] {
  const kept = current.filter((group) => now.includes(group) || !before.includes(group))
  return [...new Set([...kept, ...now.filter((group) => !before.includes(group))])]
}

function isSameUser({ isLocal, groups }: User, wanted: MigratedUser): boolean {
  const hasSameCount = new Set(wanted.groups).size === groups.length
  return isLocal === true && hasSameCount && groups.every((group) => wanted.groups.includes(group))
}

function remarkOnNameConflict({ name, isLocal }: User, { groups }: MigratedUser): string {
  const remedy = isLocal
    ? `If both accounts belong to the same person: aether user set ${shellWord(name)} --member-of ${shellWord(groups.join(','))}`
    : 'That account belongs to the identity provider.'
  return `The user ${name} already exists here, and is not changed. ${remedy}`
}
