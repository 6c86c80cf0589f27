import { Notice } from '../../components/feedback.tsx'

/** What the node says of settings that probably do not do what was meant. */
export function Warnings({ warnings = [] }: { readonly warnings: readonly string[] | undefined }) {
  if (warnings.length === 0) return null
  return (
    <Notice tone="warning">
      {warnings.map((warning) => (
        <p key={warning}>{warning}</p>
      ))}
    </Notice>
  )
}
