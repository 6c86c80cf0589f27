/** Code shared by the stage list and the stage page. */
import type { ShownStage, Stage, StageChecks, showStage } from '../../../api-types/stages.ts'
import { callRepository } from '../../api/client.ts'
import { type Loading, type LoadOptions, useLoad } from '../../api/use-load.ts'
import { Badge, type Tone } from '../../components/feedback.tsx'

/** Loads a stage with the results of its checks. */
export function useStage(
  id: string,
  checks: StageChecks,
  options?: LoadOptions,
): Loading<ShownStage> {
  return useLoad((signal) => loadStage(id, checks, signal), [id, checks], {
    keepsPrevious: true,
    ...options,
  })
}

export function loadStage(id: string, checks: StageChecks, signal?: AbortSignal) {
  return callRepository<typeof showStage>('stage', { id, ...checks }, signal)
}

const TONES: Readonly<Record<Stage['state'], Tone>> = {
  open: 'info',
  publishing: 'warning',
  published: 'good',
  dropped: 'neutral',
}

export function StageState({ stage: { state } }: { readonly stage: Stage }) {
  return <Badge tone={TONES[state]}>{state}</Badge>
}
