import type { Tone } from '../../components/feedback.tsx'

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
  'disk stalled': 'bad',
  failed: 'bad',
  lost: 'bad',
}

/** Returns the badge colour for a state. The state must be given in lower case. */
export function toneOf(state: string): Tone {
  return TONES[state] ?? 'neutral'
}
