import {
  addGrant,
  checkAccess,
  type ExplainedPermission,
  Grant,
  listGrants,
  removeGrant,
} from '../../../api-types/grants.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { groupIdOfDirectory, groupIdOfFile, parseLayout } from '../../../maven/index.ts'
import { describePermission, type Target } from '../../../slice/index.ts'
import { callApi } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { badUsage, type Failure } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import { plainTable } from '../../output/table.ts'
import { checkUsage, warn } from './role.ts'

export type GrantFlags = { readonly group?: readonly string[]; readonly what?: string | undefined }

/** `aether grant group:payments deploy --repository releases --group com.acme.payments` */
export async function grant(
  who: string,
  action: string,
  flags: GrantFlags,
  session: Session,
): Outcome {
  const body = grantOf(who, action, flags, session)
  const added = body.ok ? await callApi(session.server, addGrant, { body: body.value }) : body
  if (!added.ok) return added
  const { grant, isNew } = added.value
  const text = `${grant.subject} may ${describePermission(grant)}${isNew ? '' : ' already'}.`
  return ok({ data: added.value, text: plain(text) })
}

export async function revoke(
  who: string,
  action: string,
  flags: GrantFlags,
  session: Session,
): Outcome {
  const query = grantOf(who, action, flags, session)
  if (!query.ok) return query
  const removed = await callApi(session.server, removeGrant, { query: query.value })
  if (!removed.ok) return removed
  const text = `The grant to ${who} to ${describePermission(query.value)} is removed.`
  return ok({ data: removed.value, text })
}

export async function list(who: string | undefined, { server }: Session): Outcome {
  const listed = await callApi(server, listGrants)
  if (!listed.ok) return listed
  const isWanted = ({ subject }: Grant) => subject.toLowerCase() === (who ?? subject).toLowerCase()
  const grants = listed.value.grants.filter(isWanted)
  const rows = grants.map((it) => [it.subject, it.action, it.repository ?? '*', it.groupId ?? '*'])
  const none = `There is no grant${who === undefined ? '' : ` to ${who}`}: aether grant --help`
  const text = rows.length === 0 ? none : plainTable(['who', 'may', 'repository', 'group'], rows)
  return ok({ data: { grants }, text })
}

/** `aether access check user:alice deploy releases/com.acme`: one line for each member. */
export async function check(
  who: string,
  action: string,
  flags: GrantFlags,
  session: Session,
): Outcome {
  const query = grantOf(who, action, flags, session)
  if (!query.ok) return query
  const checked = await callApi(session.server, checkAccess, { query: query.value })
  if (!checked.ok) return checked
  const { decisions, permissions, note, warning } = checked.value
  warn(session, warning)
  const lines = decisions.map(({ repository, by }) => {
    const what = describePermission({ ...query.value, repository })
    return by === undefined
      ? `no: ${who} may not ${what}`
      : `yes: ${who} may ${what}, ${reason(by)}`
  })
  const isAllowed = decisions.some(({ by }) => by !== undefined)
  const held = permissions.map((each) => `  ${describePermission(each)}, by ${each.source}`)
  if (!isAllowed && held.length > 0) lines.push(`${who} may only:`, ...held)
  if (note !== undefined) lines.push(note)
  const data = { isAllowed, ...checked.value }
  return ok({ data, text: lines.map(plain).join('\n'), exitCode: isAllowed ? 0 : 1 })
}

function reason(permission: ExplainedPermission): string {
  return `by ${permission.source} (${describePermission(permission)})`
}

function grantOf(
  subject: string,
  action: string,
  { group: [group, other] = [], what }: GrantFlags,
  session: Session,
): Result<Grant, Failure> {
  if (other !== undefined || session.repositories.length > 1) {
    const flag = other === undefined ? '--repository' : '--group'
    return err(badUsage(`a grant has one ${flag}`, 'Make one for each.'))
  }
  const { repository = session.repository, groupId = group } = targetOf(what)
  const named = action === 'admin' ? 'administer' : action
  return checkUsage(Grant, { subject, action: named, repository, groupId })
}

/** A word is a repository; with a dot or a colon it is a group, or coordinates. */
function targetOf(what: string | undefined): Target {
  if (what === undefined) return {}
  const [first = '', ...rest] = what.split('/').filter(Boolean)
  if (rest.length === 0 && /[.:]/.test(first)) return { groupId: first.split(':')[0] }
  if (rest.length <= 1) return { repository: first, groupId: rest[0]?.split(':')[0] }
  const layout = parseLayout(rest.join('/'))
  const groupId = layout.kind === 'other' ? groupIdOfDirectory(layout.path) : groupIdOfFile(layout)
  return { repository: first, groupId }
}
