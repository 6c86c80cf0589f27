import {
  addGrant,
  checkAccess,
  type ExplainedPermission,
  type Grant,
  listGrants,
  removeGrant,
} from '../../../../api-types/grants.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import { describePermission, PermissionIndex } from '../../../../slice/index.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { GRANTS_MAX } from '../../../access/grant-store.ts'
import { isExpired } from '../../../access/token.ts'
import { warningOn } from '../../../access/trust/strangers.ts'
import { normalUserName } from '../../../access/users/identity-provider.ts'
import { suspensionOf } from '../../../access/users/suspension.ts'
import { userIdOf } from '../../../access/users/user-store.ts'
import { type ApiRefusal, badRequest, conflict, notFound, unanswered } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import {
  type AccessRouteParts,
  ADMIN_IS_GLOBAL,
  checkRepositories,
  membersOf,
  requireUpgrade,
} from './checks.ts'

export function grantRoutes(parts: AccessRouteParts): Route[] {
  const { access } = parts
  return [
    route(listGrants, async () => {
      const grants = await access.grants.list()
      return grants.ok ? ok({ grants: grants.value }) : err(unanswered(grants.error, 'Try again.'))
    }),

    route(addGrant, async ({ body, audit }) => {
      const grant = normalGrant(body)
      const refusal = (await checkGrant(parts, grant)) ?? (await requireUpgrade(access))
      if (refusal !== undefined) return err(refusal)
      const added = await access.grants.add(grant)
      if (!added.ok) {
        return err(added.error.kind === 'too-many' ? TOO_MANY : unanswered(added.error, SEE_GRANTS))
      }
      if (added.value) await audit(describeGrant(grant))
      return ok({ grant, isNew: added.value })
    }),

    route(removeGrant, async ({ query, audit }) => {
      const grant = normalGrant(query)
      const removed = await access.grants.remove(grant)
      if (!removed.ok) return err(unanswered(removed.error, SEE_GRANTS))
      if (!removed.value) {
        const { problem } = notFound(`There is no grant ${describeGrant(grant)}.`)
        return err({ problem: { ...problem, next: `${SEE_GRANTS} '${grant.subject}'` } })
      }
      await audit(describeGrant(grant))
      return ok({ grant })
    }),

    route(checkAccess, async ({ query }) => {
      const { subject, action, repository, groupId } = normalGrant(query)
      const current = await access.grants.list()
      if (!current.ok) return err(unanswered(current.error, 'Try again.'))
      const rights = await rightsOf(access, subject)
      if (!rights.ok) return rights
      const members =
        repository === undefined ? ok([undefined]) : await membersOf(parts, repository)
      if (!members.ok) return members
      const index = new PermissionIndex(rights.value.permissions)
      const decisions = members.value.map((member) => ({
        repository: member,
        by: index.find(action, { repository: member, groupId }),
      }))
      return ok({ decisions, ...rights.value })
    }),
  ]
}

const SEE_GRANTS = 'See the grants: aether access list'

const TOO_MANY = conflict(
  'too-many-grants',
  `There are ${GRANTS_MAX} grants, which is the most.`,
  'Grant to groups instead of users, and on a common groupId.',
)

const ONLY_PEOPLE = badRequest(
  'Only user:<name> and group:<name> become administrators by a grant. For a token: ' +
    'aether token create <name> --role admin',
)

const WHILE_REQUIRED = 'The grants of a blueprint count while its `requires` names the repository.'

function describeGrant(grant: Grant): string {
  return `to ${grant.subject} to ${describePermission(grant)}`
}

function splitSubject(subject: string): { readonly kind: string; readonly name: string } {
  const [kind = '', ...name] = subject.split(':')
  return { kind, name: name.join(':') }
}

function normalGrant(grant: Grant): Grant {
  const { kind, name } = splitSubject(grant.subject)
  return kind === 'user' ? { ...grant, subject: `user:${normalUserName(name)}` } : grant
}

async function checkGrant(parts: AccessRouteParts, grant: Grant): Promise<ApiRefusal | undefined> {
  const { subject, action, repository, groupId } = grant
  const { kind } = splitSubject(subject)
  if (action === 'administer') {
    if ((repository ?? groupId) !== undefined) return ADMIN_IS_GLOBAL
    if (kind !== 'user' && kind !== 'group') return ONLY_PEOPLE
  }
  // People and their groups get grants before their first sign-in, blueprints before they start.
  if (kind === 'token' || kind === 'trust') {
    const rights = await rightsOf(parts.access, subject)
    if (!rights.ok) return rights.error
  }
  return checkRepositories(parts, repository === undefined ? [] : [repository])
}

type Rights = {
  readonly permissions: readonly ExplainedPermission[]
  readonly note?: string
  readonly warning?: string | undefined
}

/** The permissions that a request of this subject would get. */
async function rightsOf(
  access: AccessControl,
  subject: string,
): Promise<Result<Rights, ApiRefusal>> {
  const { policy } = access
  const { kind, name } = splitSubject(subject)
  switch (kind) {
    case 'token': {
      const tokens = await access.tokens.list()
      if (!tokens.ok) return err(unanswered(tokens.error, 'Try again.'))
      const token = tokens.value.find((each) => each.name === name)
      if (token === undefined) return err(unknown('token', name, tokens.value))
      if (isExpired(token, Date.now())) return ok({ permissions: [], note: 'It has expired.' })
      return ok({ permissions: policy.ofRole(subject, token) })
    }
    case 'trust': {
      const rules = await access.trust.list()
      if (!rules.ok) return err(unanswered(rules.error, 'Try again.'))
      const rule = rules.value.find((each) => each.name === name)
      if (rule === undefined) return err(unknown('trust rule', name, rules.value))
      return ok({ permissions: policy.ofRole(subject, rule), warning: warningOn(rule) })
    }
    case 'user':
      return rightsOfUser(access, name)
    case 'blueprint':
      return ok({ permissions: policy.ofBlueprint(name), note: WHILE_REQUIRED })
    case 'anonymous':
      return ok({ permissions: policy.ofAnonymous(access.anonymous), ...noteOn(access) })
    default:
      return ok({ permissions: policy.ofMembers(kind === 'group' ? [subject] : []) })
  }
}

async function rightsOfUser(
  { accounts, users, policy }: AccessControl,
  name: string,
): Promise<Result<Rights, ApiRefusal>> {
  const user = await users.get(userIdOf(name))
  if (!user.ok) return err(unanswered(user.error, 'Try again.'))
  if (user.value === undefined) {
    const note = `${name} has never signed in, so their groups are not known.`
    return ok({ permissions: policy.ofUser({ name, groups: [] }), note })
  }
  const reason = suspensionOf(accounts?.current(user.value) ?? user.value)
  if (reason !== undefined) return ok({ permissions: [], note: `${name} is suspended: ${reason}.` })
  const note = `The groups of ${name}: ${user.value.groups.join(', ') || 'none'}.`
  return ok({ permissions: policy.ofUser(user.value), note, warning: user.value.warning })
}

function noteOn({ anonymous }: AccessControl): Pick<Rights, 'note'> {
  return anonymous === 'all' ? { note: 'Requests through a proxy lack what loopback allows.' } : {}
}

function unknown(what: string, name: string, known: readonly { name: string }[]): ApiRefusal {
  const names = known.map((each) => each.name).join(', ') || 'none'
  return notFound(`There is no ${what} '${name}'; there are ${names}.`)
}
