import {
  describeTokenExpiry,
  ownExpiryWarnings,
  renewalCommand,
} from '../../api-types/token-expiry.ts'
import type { ExpiringToken, listOwnTokens } from '../../api-types/tokens.ts'
import { call } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { WarningList } from '../components/warning-list.tsx'

/** Warns of the user's own tokens that expire soon, and of the cluster's among `all`. */
export function ExpiringTokens({
  all = [],
}: {
  readonly all: readonly ExpiringToken[] | undefined
}) {
  const { me } = useSession()
  const own = useLoad(
    async (signal) =>
      me.loginToken ? call<typeof listOwnTokens>('GET', '/me/tokens', { signal }) : null,
    [me.loginToken],
  )
  const nowMs = Date.now()
  const ofCluster = all
    .filter(({ name, user }) => user === undefined && name !== me.name)
    .map(
      (it) =>
        `the token ${describeTokenExpiry(it, nowMs)}. To renew it, run: ${renewalCommand(it)}`,
    )
  return (
    <WarningList
      warnings={[...ownExpiryWarnings(me, own.value?.tokens ?? [], nowMs), ...ofCluster]}
    />
  )
}
