import { Badge, type Tone } from '../../components/feedback.tsx'

const TONES: Readonly<Record<string, Tone>> = {
  active: 'good',
  healthy: 'good',
  ok: 'good',
  succeeded: 'good',
  up: 'good',
  changing: 'info',
  draining: 'info',
  pending: 'info',
  running: 'info',
  starting: 'info',
  degraded: 'warning',
  failing: 'warning',
  'not ready': 'warning',
  'nothing found': 'warning',
  resting: 'warning',
  suspected: 'warning',
  unhealthy: 'warning',
  unknown: 'warning',
  waiting: 'warning',
  blocked: 'bad',
  down: 'bad',
  'disk full': 'bad',
  failed: 'bad',
  lost: 'bad',
}

/** Shows the state of a node, application, instance, service or upstream, worded as in the CLI. */
export function StateBadge({ state }: { readonly state: string }) {
  const word = state.toLowerCase()
  return <Badge tone={TONES[word] ?? 'neutral'}>{word}</Badge>
}
