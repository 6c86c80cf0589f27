import { useState } from 'preact/hooks'
import type { CompareRequest, Comparison, compareReleases } from '../../../api-types/compare.ts'
import type { AdminProgress } from '../../../slice/index.ts'
import { callRepository } from '../../api/client.ts'
import { describeProgress, type OnProgress } from '../../api/progress.ts'
import { storedToken } from '../../api/stored-token.ts'
import { useLoad } from '../../api/use-load.ts'

const STARTING: AdminProgress = { message: 'comparing' }

/** The latest result and its history entry, so that Back from a caller's source need not wait. */
let latest: { entry: number; key: string; comparison: Comparison } | undefined

async function loadComparison(request: CompareRequest, signal: AbortSignal, report: OnProgress) {
  const key = JSON.stringify([request, storedToken()])
  if (latest?.key === key && latest.entry === history.state) return latest.comparison
  const entry = Date.now()
  history.replaceState(entry, '')
  const comparison = await callRepository<typeof compareReleases>(
    'compare',
    request,
    signal,
    report,
  )
  latest = { entry, key, comparison }
  return comparison
}

/** Loads a comparison, which can take a minute. `progress` is set until it ends. */
export function useComparison(request: CompareRequest) {
  const [progress, setProgress] = useState<AdminProgress>()
  const compared = useLoad(
    async (signal) => {
      setProgress(STARTING)
      try {
        return await loadComparison(request, signal, setProgress)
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
