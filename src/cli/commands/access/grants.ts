import { describeGranted, describeView, isRepositoryGrant } from '../../../api-types/any-grant.ts'
import {
  AnyGrant,
  addGrant,
  checkAccess,
  type ExplainedPermission,
  listGrants,
  removeGrant,
  requireTokens,
  Subject,
} from '../../../api-types/grants.ts'
import { suggestNear } from '../../../base/nearest.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { formatGa, groupIdOfDirectory, groupIdOfFile, parseLayout } from '../../../maven/index.ts'
import { anonymousGrantWarning } from '../../../safeguards/anonymous-grant.ts'
import { describePermission, type Permission } from '../../../slice/index.ts'
import { confirmWarning } from '../../input/confirm-warning.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { checkUsage } from './check-usage.ts'
import { confirmAccessChange } from './lockout.ts'
import { warnUnlessJson } from './output.ts'

export type GrantFlags = {
  readonly group?: readonly string[]
  readonly artifact?: readonly string[]
  readonly blueprint?: string
  /** The optional target argument of `aether access check`. */
  readonly what?: string | undefined
}

/** Runs `aether grant`, as in `aether grant group:payments deploy --repository releases`. */
export async function grant(
  who: string,
  action: string,
  flags: GrantFlags,
  session: Session,
): CommandOutcome {
  const body = parseGrant(who, action, flags, session)
  if (!body.ok) return body
  const confirmed = await confirmWarning(anonymousGrantWarning(body.value), session)
  if (!confirmed.ok) return confirmed
  const added = await callApi(session.server, addGrant, { body: body.value })
  if (!added.ok) return added
  const { grant, isNew, warning } = added.value
  warnUnlessJson(session, warning)
  const text = `${grant.subject} ${isNew ? 'may' : 'may already'} ${describeGranted(grant)}.`
  return ok({ data: added.value, text: plain(text) })
}

export async function revoke(
  who: string,
  action: string,
  flags: GrantFlags,
  session: Session,
): CommandOutcome {
  const query = parseGrant(who, action, flags, session)
  if (!query.ok) return query
  const confirmed = await confirmAccessChange(
    { kind: 'revoke-grants', grants: [query.value] },
    session,
  )
  if (!confirmed.ok) return confirmed
  const removed = await callApi(session.server, removeGrant, { query: query.value })
  if (!removed.ok) return removed
  const text = `Revoked the permission of ${who} to ${describeGranted(query.value)}.`
  const hints = who === 'anonymous' ? otherPermissionHints(who) : []
  return ok({ data: removed.value, text: [text, ...hints].join('\n') })
}

const ANONYMOUS_ACCESS = {
  all: 'Requests on loopback may read, deploy and delete without a token.',
  read: 'Changes need a token. Anyone may read, because anonymous_read is enabled.',
  none: 'Every request needs a token, unless a grant to anonymous allows it.',
}

const STILL_REQUIRED =
  'To open a server that listens only on localhost, set require_tokens = false in aether.toml, and restart it.'

/** Runs `aether access require-tokens`. */
export async function setTokensRequired(isRequired: boolean, { server }: Session): CommandOutcome {
  const changed = await callApi(server, requireTokens, { body: { isRequired } })
  if (!changed.ok) return changed
  const { anonymous } = changed.value
  const hints = isRequired || anonymous === 'all' ? [] : [STILL_REQUIRED]
  return ok({ data: changed.value, text: [ANONYMOUS_ACCESS[anonymous], ...hints].join('\n') })
}

export async function list(who: string | undefined, { server }: Session): CommandOutcome {
  const listed = await callApi(server, listGrants)
  if (!listed.ok) return listed
  const isWanted = ({ subject }: AnyGrant) =>
    who === undefined || subject.toLowerCase() === who.toLowerCase()
  const all = [...listed.value.grants, ...(listed.value.artifactGrants ?? [])]
  const grants = all.filter(isWanted)
  const rows = grants.map(({ subject, action, repository, groupId }) => {
    return [subject, action, repository ?? '*', groupId ?? '*']
  })
  const table = plainTable(['who', 'may', 'repository', 'group'], rows)
  const allViews = listed.value.viewGrants
  const viewGrants = allViews?.filter(isWanted)
  const viewRows = (viewGrants ?? []).map(({ subject, blueprint = '' }) => [
    subject,
    'view',
    blueprint,
  ])
  const tables = [
    ...(rows.length > 0 ? [table] : []),
    ...(viewRows.length > 0 ? [plainTable(['who', 'may', 'application'], viewRows)] : []),
  ]
  const lines = [
    tables.join('\n\n') || plain(noGrantsMessage(who, [...all, ...(allViews ?? [])])),
    ...otherPermissionHints(who),
  ]
  return ok({ data: { grants, viewGrants }, text: lines.join('\n') })
}

/** Returns hints about the permissions that a subject has in addition to its grants. */
function otherPermissionHints(who = ''): readonly string[] {
  if (who === 'anonymous') {
    return [
      'Settings can also allow reading without a token. To check: aether access check anonymous read',
    ]
  }
  if (who.startsWith('token:')) {
    return ['A token also has the permissions of its role. To see the role: aether token list']
  }
  if (who.startsWith('trust:')) {
    return ['Jobs that match this trust rule also get its role. To see the role: aether trust list']
  }
  if (who.startsWith('user:')) {
    return ['A user also has the permissions of their groups. To see the groups: aether user list']
  }
  return []
}

function noGrantsMessage(who: string | undefined, grants: readonly AnyGrant[]): string {
  if (who === undefined) return 'No grants found. To add a grant, see: aether grant --help'
  const subjects = [...new Set(grants.map(({ subject }) => subject))]
  const suggestion = suggestNear(who, subjects, (subject) => subject.replace(/^\w+:/, ''))
  return `No grants found for ${who}${suggestion || ': aether grant --help'}`
}

/** Runs `aether access check`. For a group repository, it prints one line per member. */
export async function check(
  who: string,
  action: string,
  flags: GrantFlags,
  session: Session,
): CommandOutcome {
  const requested = parseGrant(who, action, flags, session)
  if (!requested.ok) return requested
  if (!isRepositoryGrant(requested.value)) return checkView(requested.value, session)
  const query = requested.value
  const checked = await callApi(session.server, checkAccess, { query })
  if (!checked.ok) return checked
  const { decisions, note, warning, artifactPermissions = [] } = checked.value
  const permissions = [...checked.value.permissions, ...artifactPermissions]
  warnUnlessJson(session, warning)
  const lines = decisions.map(({ repository, by }) => {
    const what = describePermission({ ...query, repository })
    return by === undefined
      ? `no: ${who} may not ${what}`
      : `yes: ${who} may ${what}, ${describeSource(by)}`
  })
  const isAllowed = decisions.some(({ by }) => by !== undefined)
  if (!isAllowed && permissions.length > 0) {
    lines.push(`${who} may only:`)
    for (const permission of permissions) {
      lines.push(`  ${describePermission(permission)}, via ${permission.source}`)
    }
    for (const { blueprint, source } of checked.value.views ?? []) {
      lines.push(`  ${describeView(blueprint)}, via ${source}`)
    }
  }
  if (note !== undefined) lines.push(note)
  const data = { isAllowed, ...checked.value }
  return ok({ data, text: lines.map(plain).join('\n'), exitCode: isAllowed ? 0 : 1 })
}

async function checkView(requested: AnyGrant, session: Session): CommandOutcome {
  const { subject, blueprint } = requested
  // Administrators may view every blueprint.
  const query = { subject, action: 'administer' } as const
  const checked = await callApi(session.server, checkAccess, { query })
  if (!checked.ok) return checked
  const { decisions, ...access } = checked.value
  warnUnlessJson(session, access.warning)
  const by = access.views?.find((view) => view.blueprint === blueprint) ?? decisions[0]?.by
  const what = describeGranted(requested)
  const text = by
    ? `yes: ${subject} may ${what}, via ${by.source}`
    : `no: ${subject} may not ${what}`
  const data = { isAllowed: by !== undefined, decisions: [{ by }], ...access }
  return ok({ data, text: plain(text), exitCode: by ? 0 : 1 })
}

function describeSource(permission: ExplainedPermission): string {
  return `via ${permission.source} (${describePermission(permission)})`
}

function parseGrant(
  subject: string,
  action: string,
  { group = [], artifact = [], blueprint, what }: GrantFlags,
  session: Session,
): Result<AnyGrant, Failure> {
  if ((action === 'view') !== (blueprint !== undefined)) {
    return err(
      badUsage('view and --blueprint must be used together', 'Example: view --blueprint shop'),
    )
  }
  const [scope, extraScope] = [...group, ...artifact]
  if (artifact.some((each) => !each.includes(':'))) {
    return err(badUsage('--artifact needs group:artifact', 'Example: --artifact com.acme:parent'))
  }
  if (extraScope !== undefined || session.repositories.length > 1) {
    const flag = extraScope === undefined ? '--repository' : '--group or --artifact'
    return err(
      badUsage(`a grant accepts only one ${flag}`, 'Create a separate grant for each value.'),
    )
  }
  const { repository = session.repository, groupId = scope } = parseTarget(what)
  if (session.repository !== undefined && session.repository !== repository) {
    warn(session, `--repository ${session.repository} has no effect when combined with ${what}`)
  }
  if (scope !== undefined && scope !== groupId) {
    const flag = group.length > 0 ? '--group' : '--artifact'
    warn(session, `${flag} ${scope} has no effect when combined with ${what}`)
  }
  const apiAction = action === 'admin' ? 'administer' : action
  const parsed = checkUsage(AnyGrant, {
    subject,
    action: apiAction,
    repository,
    groupId,
    blueprint,
  })
  if (parsed.ok || subject.includes(':') || Subject.safeParse(subject).success) return parsed
  const [user, userGroup] = ['user', 'group'].map((kind) => shellWord(plain(`${kind}:${subject}`)))
  return err({ ...parsed.error, next: `Did you mean ${user}, or ${userGroup} for a user group?` })
}

/**
 * Parses the target of a check. A target without a slash is a repository, unless it contains a dot
 * (groupId) or a colon (coordinates). A target with a slash is a repository followed by a groupId,
 * coordinates or a path.
 */
function parseTarget(what: string | undefined): Omit<Permission, 'action'> {
  if (what === undefined) return {}
  const [first = '', ...rest] = what.split('/').filter(Boolean)
  const withoutVersion = (coordinates?: string) => coordinates?.split(':', 2).join(':')
  if (rest.length === 0 && /[.:]/.test(first)) return { groupId: withoutVersion(first) }
  if (rest.length <= 1) return { repository: first, groupId: withoutVersion(rest[0]) }
  const layout = parseLayout(rest.join('/'))
  if (layout.kind === 'artifact') {
    return { repository: first, groupId: formatGa(layout.coordinates) }
  }
  const groupId = layout.kind === 'other' ? groupIdOfDirectory(layout.path) : groupIdOfFile(layout)
  return { repository: first, groupId }
}
