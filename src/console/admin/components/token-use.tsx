import type { Token } from '../../../api-types/tokens.ts'
import { Badge } from '../../components/feedback.tsx'
import { Time } from '../../components/time.tsx'

/** Shows when a token was last used, to help decide whether it is safe to revoke. */
export function TokenUse({ lastUsedMs }: { readonly lastUsedMs: number | undefined }) {
  if (lastUsedMs === undefined) return <>No use of it is recorded.</>
  return (
    <strong>
      It was last used <Time ms={lastUsedMs} />.
    </strong>
  )
}

/** Shows when a token expires, and its old secret while that is valid. */
export function TokenExpiry({ of: { expiresMs, oldSecretExpiresMs = 0 } }: { readonly of: Token }) {
  if (expiresMs !== undefined && expiresMs < Date.now()) return <Badge tone="bad">expired</Badge>
  return (
    <>
      {expiresMs === undefined ? <span class="faint">never</span> : <Time ms={expiresMs} />}
      {oldSecretExpiresMs > Date.now() && (
        <div class="faint">
          old secret <Time ms={oldSecretExpiresMs} />
        </div>
      )}
    </>
  )
}
