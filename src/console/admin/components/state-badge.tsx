import { Badge } from '../../components/feedback.tsx'
import { toneOf } from './state-tone.ts'

/** Shows the state of a node, application, instance, service or upstream, worded as in the CLI. */
export function StateBadge({ state }: { readonly state: string }) {
  const word = state.toLowerCase()
  return <Badge tone={toneOf(word)}>{word}</Badge>
}
