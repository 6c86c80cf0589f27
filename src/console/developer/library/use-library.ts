import type { getLibrary, Library } from '../../../api-types/library.ts'
import { callRepository } from '../../api/client.ts'
import { type Loading, useLoad } from '../../api/use-load.ts'
import { useQueryParameter } from '../../location.ts'
import type { ShownArtifact } from '../artifact/shown-artifact.ts'

export type ShownLibrary = Loading<Library> & {
  /** The upstream's version list is still awaited. */
  readonly isQuerying: boolean
  /** Why newer versions than the cached ones may be missing. */
  readonly upstreamProblem: string | undefined
}

/** Loads what is stored apart from the upstream's version list, so no page waits for an upstream. */
export function useLibrary({ name: artifact, artifact: { total } }: ShownArtifact): ShownLibrary {
  const repository = useQueryParameter('repository')[0] || undefined
  const keys = [artifact, repository, total]
  const load = (offline: boolean) => (signal: AbortSignal) =>
    callRepository<typeof getLibrary>('library', { artifact, repository, offline }, signal)
  const stored = useLoad(load(true), keys)
  const offered = useLoad(load(false), keys)
  return {
    ...(offered.value === undefined ? stored : offered),
    isQuerying: offered.isPending,
    upstreamProblem: offered.value?.problem ?? offered.problem?.detail,
    reload() {
      stored.reload()
      offered.reload()
    },
  }
}
