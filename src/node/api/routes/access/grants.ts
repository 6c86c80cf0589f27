import { describeGrant, isRepositoryGrant } from '../../../../api-types/any-grant.ts'
import {
  type AnyGrant,
  addGrant,
  checkAccess,
  listGrants,
  removeGrant,
  requireTokens,
  splitByArtifact,
} from '../../../../api-types/grants.ts'
import { validateGrant } from '../../../../api-types/rule-faults.ts'
import { suggestNear } from '../../../../base/nearest.ts'
import { err, ok } from '../../../../base/result.ts'
import { normalizeUserName } from '../../../../base/user-name.ts'
import { PermissionIndex, targetOf } from '../../../../slice/index.ts'
import { GRANTS_MAX } from '../../../access/grant-store.ts'
import { type ApiRefusal, clusterFailure, conflict, notFound } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import {
  type AccessRouteParts,
  badRequestIfInvalid,
  checkRepositories,
  joinWarnings,
  listLeafRepositories,
  openAccessWarning,
} from './checks.ts'
import { lookUpPermissions, splitSubject } from './subjects.ts'
import { unmatchedTargetWarning } from './targets.ts'

export function grantRoutes(parts: AccessRouteParts): Route[] {
  const { access } = parts
  return [
    route(listGrants, async () => {
      const all = await access.grants.list()
      if (!all.ok) return err(clusterFailure(all.error, 'Try again.'))
      const [grants, artifactGrants] = splitByArtifact(all.value.filter(isRepositoryGrant))
      const views = all.value.filter((grant) => !isRepositoryGrant(grant))
      return ok({ grants, artifactGrants, viewGrants: views.length > 0 ? views : undefined })
    }),

    route(addGrant, async ({ body, audit }) => {
      const grant = normalizeGrant(body)
      const refusal = await checkGrant(parts, grant)
      if (refusal !== undefined) return err(refusal)
      // An unknown token or trust rule is an error. An unknown user, group or blueprint only causes
      // a warning, because it can get grants before its first sign-in or start.
      const subjectAccess = await lookUpPermissions(parts, grant.subject)
      if (!subjectAccess.ok) return subjectAccess
      const added = await access.grants.add(grant)
      if (!added.ok) {
        if (added.error.kind === 'too-many') return err(TOO_MANY)
        return err(clusterFailure(added.error, SEE_GRANTS))
      }
      if (added.value) await audit(describeGrant(grant))
      const warnings = joinWarnings({
        subject: subjectAccess.value.warning,
        target: isRepositoryGrant(grant)
          ? await unmatchedTargetWarning(parts.repository, grant)
          : missingBlueprintWarning(parts, grant),
        'open-access': isRepositoryGrant(grant) ? openAccessWarning(access) : undefined,
      })
      return ok({ grant, isNew: added.value, ...warnings })
    }),

    route(removeGrant, async ({ query, audit }) => {
      const grant = normalizeGrant(query)
      const removed = await access.grants.remove(grant)
      if (!removed.ok) return err(clusterFailure(removed.error, SEE_GRANTS))
      if (!removed.value) {
        const { problem } = notFound(`There is no grant ${describeGrant(grant)}.`)
        const opening = grant.subject === 'anonymous' ? OPEN_ACCESS[access.anonymous] : undefined
        return err({ problem: { ...problem, next: opening ?? `${SEE_GRANTS} '${grant.subject}'` } })
      }
      await audit(describeGrant(grant))
      return ok({ grant })
    }),

    route(requireTokens, async ({ body: { isRequired } }) => {
      const written = await access.tokenRequirement.set(isRequired)
      if (!written.ok) return err(clusterFailure(written.error, 'Try again.'))
      return ok({ anonymous: access.anonymous })
    }),

    route(checkAccess, async ({ query }) => {
      const { subject, action, repository, groupId } = normalizeGrant(query)
      const current = await access.grants.list()
      if (!current.ok) return err(clusterFailure(current.error, 'Try again.'))
      const subjectAccess = await lookUpPermissions(parts, subject)
      if (!subjectAccess.ok) return subjectAccess
      // Without a repository, there is a single decision that covers all repositories.
      const members =
        repository === undefined ? ok([undefined]) : await listLeafRepositories(parts, repository)
      if (!members.ok) return members
      const index = new PermissionIndex(subjectAccess.value.permissions)
      const decisions = members.value.map((member) => ({
        repository: member,
        by: index.find(action, targetOf({ repository: member, groupId })),
      }))
      const [permissions, artifactPermissions] = splitByArtifact(subjectAccess.value.permissions)
      return ok({ decisions, ...subjectAccess.value, permissions, artifactPermissions })
    }),
  ]
}

const SEE_GRANTS = 'See the grants: aether access list'

/** What lets requests in without a token or a grant. */
const OPEN_ACCESS = {
  all: 'Requests from localhost still need no token. To require one: aether access require-tokens',
  read: 'Anyone may still read, because anonymous_read is enabled. Set it to false in aether.toml, and restart each node.',
  none: undefined,
}

const TOO_MANY = conflict(
  'too-many-grants',
  `The limit of ${GRANTS_MAX} grants has been reached.`,
  'Combine grants: use one user group instead of several users, and one parent groupId instead of several groupIds.',
)

function missingBlueprintWarning(
  { platform }: AccessRouteParts,
  { blueprint = '' }: AnyGrant,
): string | undefined {
  const names = [...platform.state.records.blueprints.keys()]
  if (names.includes(blueprint)) return undefined
  return `there is no blueprint ${blueprint} yet${suggestNear(blueprint, names)}`
}

function normalizeGrant<G extends AnyGrant>(grant: G): G {
  const { kind, name } = splitSubject(grant.subject)
  return kind === 'user' ? { ...grant, subject: `user:${normalizeUserName(name)}` } : grant
}

async function checkGrant(
  parts: AccessRouteParts,
  grant: AnyGrant,
): Promise<ApiRefusal | undefined> {
  const repositories = grant.repository === undefined ? [] : [grant.repository]
  return badRequestIfInvalid(validateGrant(grant)) ?? checkRepositories(parts, repositories)
}
