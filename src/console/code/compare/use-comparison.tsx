import { useState } from 'preact/hooks'
import type { CompareRequest, compareReleases } from '../../../api-types/compare.ts'
import type { AdminProgress } from '../../../slice/index.ts'
import { callRepository } from '../../api/client.ts'
import { describeProgress } from '../../api/progress.ts'
import { useLoad } from '../../api/use-load.ts'

const STARTING: AdminProgress = { message: 'comparing' }

/** Loads a comparison, which can take a minute. `progress` is set until it ends. */
export function useComparison(request: CompareRequest) {
  const [progress, setProgress] = useState<AdminProgress>()
  const compared = useLoad(
    async (signal) => {
      setProgress(STARTING)
      try {
        return await callRepository<typeof compareReleases>('compare', request, signal, setProgress)
      } finally {
        if (!signal.aborted) setProgress(undefined)
      }
    },
    [request],
  )
  return { compared, progress }
}

export function Progress({ of }: { readonly of: AdminProgress }) {
  return (
    <div class="card working">
      <p role="status">{describeProgress(of)}</p>
      <progress key={of.total} aria-label="Comparison" value={of.done} max={of.total} />
    </div>
  )
}
