import { describeTokenExpiry, renewalCommand } from '../../api-types/token-expiry.ts'
import type { Facts } from './facts.ts'
import { type Finding, notChecked, orGood, warning, withResponse } from './finding.ts'

/** Reports each cluster token in use that expires soon, and the personal ones together. */
export function checkTokenExpiry({ tokens, nowMs }: Facts): Finding[] {
  return withResponse(tokens, ({ expiring }) => {
    if (expiring === undefined) {
      return [notChecked('the server has not said which tokens expire', 'aether token list')]
    }
    const findings = expiring
      .filter(({ user }) => user === undefined)
      .map((it) => warning(`the token ${describeTokenExpiry(it, nowMs)}`, renewalCommand(it)))
    const personal = expiring.flatMap((it) =>
      it.user ? `${it.user}'s ${describeTokenExpiry(it, nowMs)}` : [],
    )
    if (personal.length > 0) {
      const next =
        'ask each owner to sign in, and to run: aether token rotate <name> --overlap 1d --personal'
      findings.push(warning(`personal tokens in use: ${personal.join(', ')}`, next))
    }
    return orGood(findings, 'no token in use expires within two weeks')
  })
}
