import type { listClaims } from '../../../api-types/claims.ts'
import { shareCommand } from '../../../api-types/claims-text.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { CodeBlock } from '../../components/code.tsx'
import { Card } from '../../components/page.tsx'

/** Why `group:artifact` lacks the versions of upstreams; nothing unless it is claimed. */
export function ClaimCard({ name }: { readonly name: string }) {
  const { value } = useLoad(
    (signal) => callRepository<typeof listClaims>('claims', { target: name }, signal),
    [name],
  )
  const claims = value?.claims ?? []
  const claim = claims.find(({ isClaimed }) => isClaimed)
  if (claim === undefined) return null
  const shared = [...new Set(claims.flatMap(({ sharedWith }) => sharedWith))]
  return (
    <Card title="Upstreams">
      <p>
        A deploy has claimed {claim.target}.{' '}
        {shared.length > 0
          ? `It is shared with ${shared.join(', ')}.`
          : 'If it is a library of others, an administrator can let an upstream supply it too:'}
      </p>
      {shared.length === 0 && (
        <CodeBlock label="command" text={shareCommand(name, claim.hides[0])} />
      )}
    </Card>
  )
}
