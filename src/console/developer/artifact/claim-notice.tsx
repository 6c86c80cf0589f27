import type { listClaims } from '../../../api-types/claims.ts'
import { unansweredWarning } from '../../../api-types/claims-text.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Advice } from '../../components/advice.tsx'
import { Notice } from '../../components/feedback.tsx'

/** The history state with which an upload opens the page of its version. */
export const AFTER_UPLOAD = 'after-upload'

/** Says what the claims on `group:artifact` may hide, if Central has not answered. */
export function ClaimNotice({ name }: { readonly name: string }) {
  const { value } = useLoad(
    (signal) => callRepository<typeof listClaims>('claims', { target: name }, signal),
    [name],
  )
  const warning = value && unansweredWarning(value.claims)
  if (warning === undefined) return null
  return (
    <Notice tone="warning">
      <p>The files are stored, but {warning.message}</p>
      {warning.next.map((line) => (
        <Advice key={line} text={line} />
      ))}
    </Notice>
  )
}
