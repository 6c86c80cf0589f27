import { useHistoryState } from 'wouter-preact/use-browser-location'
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

/** The node tells only once what a change leaves behind, so that travels with the navigation. */
export function useWarningsOfChange(): readonly string[] {
  return useHistoryState<{ warnings?: readonly string[] } | null>()?.warnings ?? []
}
