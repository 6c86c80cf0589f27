import { expiringAmong } from '../../api-types/token-expiry.ts'
import type { ExpiringToken } from '../../api-types/tokens.ts'
import type { AccessControl } from './access-control.ts'
import { showToken, type TokenRecord } from './token.ts'

/**
 * Finds the cluster and personal tokens in use that expire soon, the earliest first. Resolves with
 * undefined if the users or the last uses cannot be read.
 */
export async function findExpiringTokens({
  tokens,
  users,
  lastUse,
}: Pick<AccessControl, 'tokens' | 'users' | 'lastUse'>): Promise<ExpiringToken[] | undefined> {
  const [listed, times] = await Promise.all([users.list(), lastUse.all()])
  if (!listed.ok || !times.ok) return undefined
  const among = (records: readonly TokenRecord[]) =>
    expiringAmong(
      records.map((it) => showToken(it, times.value)),
      Date.now(),
    )
  const personal = listed.value
    .filter(({ disabledMs, leftMs }) => disabledMs === undefined && leftMs === undefined)
    .flatMap((user) => among(user.tokens).map((token) => ({ ...token, user: user.name })))
  return [...among(tokens.all), ...personal].sort((a, b) => a.expiresMs - b.expiresMs)
}
