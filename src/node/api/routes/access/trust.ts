import { describeRole } from '../../../../api-types/tokens.ts'
import {
  addTrustRule,
  listTrustRules,
  removeTrustRule,
  type TrustRule,
} from '../../../../api-types/trust.ts'
import { err, ok } from '../../../../base/result.ts'
import { isSecureUrl } from '../../../access/secure-url.ts'
import { isSelective } from '../../../access/trust/claims.ts'
import { type ApiRefusal, badRequest, conflict, notFound, unanswered } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { type AccessRouteParts, checkRepositories, checkRole, requireUpgrade } from './checks.ts'

export function trustRoutes(parts: AccessRouteParts): Route[] {
  const { access } = parts
  return [
    route(listTrustRules, async () => {
      const rules = await access.trust.list()
      return rules.ok ? ok({ rules: rules.value }) : err(unanswered(rules.error, 'Try again.'))
    }),

    route(addTrustRule, async ({ body: rule, audit }) => {
      const refusal =
        checkRule(rule) ??
        (await checkRepositories(parts, rule.repositories)) ??
        (await requireUpgrade(access))
      if (refusal !== undefined) return err(refusal)
      const added = await access.trust.add(rule)
      if (!added.ok) return err(unanswered(added.error, SEE_RULES))
      const { name, issuer, claims } = rule
      if (!added.value) {
        const next = `Choose another name, or remove that one first: aether trust remove ${name}`
        return err(conflict('name-taken', `The trust rule '${name}' exists already.`, next))
      }
      const detail = `${describeRole(rule)}, for jobs of ${issuer} with ${JSON.stringify(claims)}`
      await audit(`trust:${name} (${detail})`)
      return ok(rule)
    }),

    route(removeTrustRule, async ({ params: { name } }) => {
      const ungranted = await access.grants.removeAllOf(`trust:${name}`)
      const removed = ungranted.ok ? await access.trust.remove(name) : ungranted
      if (!removed.ok) return err(unanswered(removed.error, SEE_RULES))
      if (removed.value !== undefined) return ok(removed.value)
      return err({ problem: { ...notFound('There is no such rule.').problem, next: SEE_RULES } })
    }),
  ]
}

const SEE_RULES = 'See the rules: aether trust list'

function checkRule(rule: TrustRule): ApiRefusal | undefined {
  if (rule.keys === undefined && !isSecureUrl(rule.issuer)) return NO_HTTPS
  return isSelective(rule) ? checkRole(rule) : ANY_JOB
}

const NO_HTTPS = badRequest(
  'The issuer must be an https URL, since its keys are fetched from there. ' +
    'Otherwise give them with --keys.',
)

const ANY_JOB = badRequest(
  'This would trust every job of the issuer, perhaps of strangers. Name a claim of your own ' +
    'jobs, such as --claim repository=acme/shop (GitHub) or project_path=acme/shop (GitLab).',
)
