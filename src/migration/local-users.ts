/** Brings the local users of another server. It tells no passwords, so each gets a link. */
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
import { describeGroups, remarksOnAddress } from '../safeguards/user-text.ts'

export type MigratedUser = { readonly name: string; readonly groups: readonly string[] }

type UserChange = MigratedUser & { readonly action: 'add' | 'change' }

/** By name, the groups that a run has found at the source, each on a line. */
type BroughtUsers = ReadonlyMap<string, string>

export type UserPlan = {
  readonly changes: readonly UserChange[]
  readonly lines: readonly string[]
  readonly remarks: readonly string[]
  /** What the next run needs as `earlier`, once the changes are made. */
  readonly record: BroughtUsers
}

/** Only what has changed at the source since the `earlier` run, so that nothing here is undone. */
export async function planUsers(
  users: readonly MigratedUser[],
  earlier: BroughtUsers,
  server: Server,
): Promise<Result<UserPlan, Failure>> {
  const listed = await callApi(server, listUsers)
  if (!listed.ok) return listed
  const existing = new Map(listed.value.users.map((user) => [user.name, user]))
  const changes: UserChange[] = []
  /** Those who have lost a role at the source, or are gone. */
  const demoted: string[] = []
  const remarks: string[] = []
  const record = new Map(earlier)
  for (const user of users) {
    const here = existing.get(user.name)
    const before = earlier.get(user.name)
    if (before === undefined && here !== undefined && !isSameUser(here, user)) {
      remarks.push(remarkOnTaken(here, user))
      continue
    }
    record.set(user.name, user.groups.join('\n'))
    if (before === undefined && here === undefined) changes.push({ action: 'add', ...user })
    if (before === undefined || !here?.isLocal) continue
    if (before.split('\n').some((it) => it !== '' && !user.groups.includes(it))) {
      demoted.push(user.name)
    }
    const groups = mergeGroups(before.split('\n'), user.groups, here.groups)
    if (!isSameUser(here, { ...user, groups })) changes.push({ action: 'change', ...user, groups })
  }
  const active = new Set(users.map(({ name }) => name))
  for (const name of earlier.keys()) {
    if (active.has(name) || !existing.get(name)?.isLocal) continue
    demoted.push(name)
    remarks.push(
      `The user ${name} was removed or disabled on the source server, but still exists here. To remove them: aether user remove ${shellWord(name)}`,
    )
  }
  const ofTokens = await remarksOnTokens(demoted, server)
  if (!ofTokens.ok) return ofTokens
  remarks.push(...ofTokens.value)
  const lines = changes.map((it) =>
    plain(`${it.action} user ${it.name}, ${describeGroups(it.groups)}`),
  )
  return ok({ changes, lines, remarks, record })
}

/** The script for tokens gives each its user's rights, and they do not follow the user afterwards. */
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

/** The name of the token for a user, unless another has taken it. */
export function tokenStemOf(userName: string): string {
  const valid = userName.toLowerCase().replace(/[^a-z0-9_-]/g, '-')
  return valid.replace(/^[_-]+/, '').slice(0, 60) || 'user'
}

/** Adds each link to the file at once, since the server tells it only once. Resolves with lines. */
export async function bringUsers(
  { changes }: UserPlan,
  linksPath: string,
  { server, environment }: Caller,
): Promise<Result<readonly string[], Failure>> {
  const lines: string[] = []
  let links = 0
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
    links += 1
  }
  const given = `Added ${showCount(links, 'user')}. Send each user their password link from ${linksPath}, then delete that file. The links are valid for seven days.`
  return ok(links === 0 ? lines : [...lines, given, ...remarksOnAddress(serverUrl)])
}

/** The groups here, with those that the source has added and without those that it has taken. */
function mergeGroups(
  before: readonly string[],
  now: readonly string[],
  here: readonly string[],
): readonly string[] {
  const kept = here.filter((group) => now.includes(group) || !before.includes(group))
  return [...new Set([...kept, ...now.filter((group) => !before.includes(group))])]
}

function isSameUser({ isLocal, groups }: User, wanted: MigratedUser): boolean {
  const hasAsMany = new Set(wanted.groups).size === groups.length
  return isLocal === true && hasAsMany && groups.every((group) => wanted.groups.includes(group))
}

function remarkOnTaken({ name, isLocal }: User, { groups }: MigratedUser): string {
  const remedy = isLocal
    ? `If both accounts belong to the same person: aether user set ${shellWord(name)} --member-of ${shellWord(groups.join(','))}`
    : 'That account belongs to the identity provider.'
  return `The user ${name} already exists here, and is not changed. ${remedy}`
}
