import { Badge } from '../../components/feedback.tsx'
import { toneOf } from './state-tone.ts'

/** Shows a state, such as a node's or an application's, as a coloured badge in lower case. */
export function StateBadge({ state }: { readonly state: string }) {
  const word = state.toLowerCase()
  return <Badge tone={toneOf(word)}>{word}</Badge>
}
