import { revokeToken } from '../../../api-types/tokens.ts'
import type { User } from '../../../api-types/users.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { remainingTokensWarning } from '../../../safeguards/credentials.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'
import { confirmAccessChange } from './lockout.ts'

export type OffboardingFlags = { readonly revokeTokens?: true; readonly keepTokens?: true }

/** Lists the cluster tokens that a user created, and revokes them on request. */
export async function offerToRevoke(user: User, flags: OffboardingFlags, session: Session) {
  const { environment } = session
  const revokedTokens: string[] = []
  let exitCode = 0
  const warning = remainingTokensWarning(user)
  if (warning !== undefined && !flags.revokeTokens) warn(session, warning)
  for (const { name } of user.clusterTokens ?? []) {
    const shouldRevoke =
      flags.revokeTokens ||
      (!flags.keepTokens && (await promptYesNo(`Revoke ${name}?`, environment)))
    if (!shouldRevoke) {
      environment.stderr.write(`  aether token revoke ${shellWord(name)}\n`)
      continue
    }
    const revoked = await confirmAndRevoke(name, session)
    if (revoked.ok) {
      revokedTokens.push(name)
      reportRevoked(name, session)
    } else {
      exitCode = 1
      warn(session, `the cluster token ${name} is still valid: ${revoked.error.message}`)
    }
  }
  return { revokedTokens, exitCode }
}

export function reportRevoked(name: string, { environment }: Session): void {
  environment.stderr.write(`Revoked the cluster token ${name}.\n`)
}

async function confirmAndRevoke(name: string, session: Session) {
  const confirmed = await confirmAccessChange({ kind: 'revoke-token', name }, session)
  if (!confirmed.ok) return confirmed
  return callApi(session.server, revokeToken, { params: { name } })
}
