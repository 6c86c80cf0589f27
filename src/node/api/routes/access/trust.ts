import { trustRuleWarning } from '../../../../api-types/open-rules.ts'
import { validateTrustRule } from '../../../../api-types/rule-faults.ts'
import { describeRole } from '../../../../api-types/tokens.ts'
import {
  addTrustRule,
  exchangeJobToken,
  listTrustRules,
  removeTrustRule,
} from '../../../../api-types/trust.ts'
import { err, ok } from '../../../../base/result.ts'
import { shellWord } from '../../../../base/shell-word.ts'
import { extractToken } from '../../../access/credential.ts'
import { badRequest, clusterFailure, conflict, notFound } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { type AccessRouteParts, badRequestIfInvalid, checkRepositories } from './checks.ts'

export function trustRoutes(parts: AccessRouteParts): Route[] {
  const { access } = parts
  return [
    route(listTrustRules, async () => {
      const rules = await access.trust.list()
      if (!rules.ok) return err(clusterFailure(rules.error, 'Try again.'))
      const warnings = rules.value.flatMap((rule) => {
        const text = trustRuleWarning(rule)
        return text === undefined ? [] : [{ rule: rule.name, text }]
      })
      return ok({ rules: rules.value, warnings })
    }),

    route(addTrustRule, async ({ body: rule, query, audit }) => {
      const refusal =
        badRequestIfInvalid(validateTrustRule(rule, query['all-groups'])) ??
        (await checkRepositories(parts, rule.repositories))
      if (refusal !== undefined) return err(refusal)
      const added = await access.trust.add(rule)
      if (!added.ok) return err(clusterFailure(added.error, SEE_RULES))
      const { name, issuer, claims } = rule
      if (!added.value) {
        const next =
          'Choose another name, or remove the existing rule first: ' +
          `aether trust remove ${shellWord(name)}`
        return err(conflict('name-taken', `The trust rule '${name}' already exists.`, next))
      }
      const detail = `${describeRole(rule)}, for jobs of ${issuer} with ${JSON.stringify(claims)}`
      await audit(`trust:${name} (${detail})`)
      return ok(rule)
    }),

    route(exchangeJobToken, async ({ exchange: { request }, principal, audit }) => {
      const oidcToken = extractToken(request.headers.authorization ?? '') ?? ''
      const job = await access.jobTokens.verifyOidcToken(oidcToken)
      if (!job.ok) return err({ problem: job.error })
      if (job.value === undefined) return err(NOT_AN_OIDC_TOKEN)
      const issued = await access.exchangedTokens.issue(job.value.rules, Date.now())
      if (!issued.ok) return err(clusterFailure(issued.error, 'Try again.'))
      await audit(`one-hour token for a job of ${principal.name}`)
      return issued
    }),

    route(removeTrustRule, async ({ params: { name } }) => {
      const grantsRemoved = await access.grants.removeAllOf(`trust:${name}`)
      if (!grantsRemoved.ok) return err(clusterFailure(grantsRemoved.error, SEE_RULES))
      const removed = await access.trust.remove(name)
      if (!removed.ok) return err(clusterFailure(removed.error, SEE_RULES))
      if (removed.value !== undefined) return ok(removed.value)
      return err({ problem: { ...notFound('There is no such rule.').problem, next: SEE_RULES } })
    }),
  ]
}

const SEE_RULES = 'See the rules: aether trust list'

const NOT_AN_OIDC_TOKEN = badRequest(
  'The token sent cannot be exchanged. Send the OIDC token that the CI job gets from its issuer, ' +
    'not a token that Aether issued.',
)
