/** Computes the permissions of a grant subject, and warns if the subject matches nobody. */
import type { ExplainedPermission, ExplainedView } from '../../../../api-types/grants.ts'
import { trustRuleWarning } from '../../../../api-types/open-rules.ts'
import type { ScopedRole } from '../../../../api-types/tokens.ts'
import { suggestNear } from '../../../../base/nearest.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { type AccessPolicy, subjectsOf } from '../../../access/policy.ts'
import { isExpired } from '../../../access/token.ts'
import { suspensionReason } from '../../../access/users/suspension.ts'
import { userIdOf } from '../../../access/users/user-store.ts'
import { type ApiRefusal, clusterFailure, notFound } from '../../api-refusal.ts'
import type { AccessRouteParts } from './checks.ts'

export type SubjectPermissions = {
  readonly permissions: readonly ExplainedPermission[]
  readonly views?: readonly ExplainedView[] | undefined
  readonly note?: string | undefined
  /** Sentence fragment that warns that the subject matches nobody, or more than it should. */
  readonly warning?: string | undefined
}

type PermissionsResult = Promise<Result<SubjectPermissions, ApiRefusal>>

export function splitSubject(subject: string): { readonly kind: string; readonly name: string } {
  const [kind = '', ...name] = subject.split(':')
  return { kind, name: name.join(':') }
}

/** Returns the permissions that a request from this subject would have. */
export async function lookUpPermissions(
  { access, platform }: AccessRouteParts,
  subject: string,
): PermissionsResult {
  const { policy } = access
  const { kind, name } = splitSubject(subject)
  switch (kind) {
    case 'token': {
      const tokens = await access.tokens.list()
      if (!tokens.ok) return err(clusterFailure(tokens.error, 'Try again.'))
      const token = tokens.value.find((each) => each.name === name)
      if (token === undefined) return err(unknownSubject('token', name, tokens.value))
      if (isExpired(token, Date.now())) {
        return ok({ permissions: [], note: 'It has expired.', warning: `${subject} has expired` })
      }
      return ok(accessOfRole(policy, subject, token))
    }
    case 'trust': {
      const rules = await access.trust.list()
      if (!rules.ok) return err(clusterFailure(rules.error, 'Try again.'))
      const rule = rules.value.find((each) => each.name === name)
      if (rule === undefined) return err(unknownSubject('trust rule', name, rules.value))
      return ok({ ...accessOfRole(policy, subject, rule), warning: trustRuleWarning(rule) })
    }
    case 'user':
      return lookUpUserPermissions(access, name)
    case 'group':
      return ok({
        permissions: policy.ofMembers([subject]),
        views: policy.viewsOf([subject]),
        warning: await noMatchWarning(access, subject),
      })
    case 'blueprint': {
      const blueprints = [...platform.state.records.blueprints.keys()]
      const missing = `there is no blueprint ${name} yet${suggestNear(name, blueprints)}`
      const warning = blueprints.includes(name) ? undefined : missing
      return ok({ permissions: policy.ofBlueprint(name), note: BLUEPRINT_GRANTS_NOTE, warning })
    }
    case 'anonymous': {
      const note = access.anonymous === 'all' ? LOOPBACK_NOTE : undefined
      return ok({ permissions: policy.ofAnonymous(access.anonymous), note })
    }
    default:
      return ok({ permissions: policy.ofMembers([]), warning: access.accounts.warning })
  }
}

const BLUEPRINT_GRANTS_NOTE =
  "A blueprint's grants apply only while the repository service is listed in the blueprint's `requires` setting."
const LOOPBACK_NOTE =
  'If a reverse proxy adds no forwarding headers, Aether treats its requests as local (loopback) requests. ' +
  'To require tokens: aether access require-tokens'

function accessOfRole(
  policy: AccessPolicy,
  subject: string,
  scoped: ScopedRole,
): SubjectPermissions {
  const { role, blueprint } = scoped
  const views = policy.viewsOf([subject])
  if (blueprint !== undefined) views.push({ blueprint, source: `the role ${role} of ${subject}` })
  return { permissions: policy.ofRole(subject, scoped), views }
}

async function lookUpUserPermissions(access: AccessControl, name: string): PermissionsResult {
  const { accounts, users, policy } = access
  const user = await users.get(userIdOf(name))
  if (!user.ok) return err(clusterFailure(user.error, 'Try again.'))
  if (user.value === undefined) {
    const note = `${name} has never signed in, so their groups are not known.`
    const warning = await noMatchWarning(access, `user:${name}`)
    return ok({
      permissions: policy.ofUser({ name, groups: [] }),
      views: policy.viewsOf([`user:${name}`]),
      note,
      warning,
    })
  }
  if (user.value.disabledMs !== undefined) {
    return ok({ permissions: [], warning: `${name} is disabled` })
  }
  const reason = suspensionReason(accounts.current(user.value))
  if (reason !== undefined)
    return ok({ permissions: [], warning: `${name} is suspended: ${reason}` })
  const note = `The groups of ${name}: ${user.value.groups.join(', ') || 'none'}.`
  return ok({
    permissions: policy.ofUser(user.value),
    views: policy.viewsOf(subjectsOf(user.value)),
    note,
    warning: user.value.warning,
  })
}

const NO_USERS = 'there is no identity provider, and no local user (aether user add)'

/** Returns a warning if the user or group matches no local user and nobody who has signed in. */
async function noMatchWarning(
  { accounts, users }: AccessControl,
  subject: string,
): Promise<string | undefined> {
  if (!accounts.hasSignIn) return `${subject} matches nobody: ${NO_USERS}`
  const listed = await users.list()
  if (!listed.ok) return `cannot check right now whether ${subject} matches any user`
  const subjects = new Set(
    listed.value.flatMap(({ name, groups }) => [
      `user:${name}`,
      ...groups.map((group) => `group:${group}`),
    ]),
  )
  if (subjects.has(subject)) return undefined
  const suggestion = suggestNear(subject, [...subjects], (each) => splitSubject(each).name)
  const scope = accounts.method === 'none' ? 'among the local users' : 'who has signed in so far'
  return `${subject} matches nobody ${scope}${suggestion}`
}

function unknownSubject(
  noun: string,
  name: string,
  existing: readonly { name: string }[],
): ApiRefusal {
  const names = existing.map((each) => each.name)
  const suggestion = suggestNear(name, names)
  const hint = suggestion === '' ? `; available: ${names.join(', ') || 'none'}.` : suggestion
  return notFound(`There is no ${noun} '${name}'${hint}`)
}
