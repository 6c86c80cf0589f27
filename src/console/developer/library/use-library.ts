import type { getLibrary, Library } from '../../../api-types/library.ts'
import { callRepository } from '../../api/client.ts'
import { type Loading, useLoad } from '../../api/use-load.ts'
import { useQueryParameter } from '../../location.ts'
import type { ShownArtifact } from '../artifact/shown-artifact.ts'

export type ShownLibrary = Loading<Library> & {
  /** Whether the upstream's version list is still loading. */
  readonly isQuerying: boolean
  /** The reason why versions newer than the cached versions may be missing. */
  readonly upstreamProblem: string | undefined
}

/**
 * Loads a library's versions. Stored data and the upstream's version list are requested separately,
 * so that the page never waits for an upstream.
 */
export function useLibrary({ name: artifact, artifact: { total } }: ShownArtifact): ShownLibrary {
  const repository = useQueryParameter('repository')[0] || undefined
  const keys = [artifact, repository, total]
  const load = ({ offline }: { readonly offline: boolean }, signal: AbortSignal) =>
    callRepository<typeof getLibrary>('library', { artifact, repository, offline }, signal)
  const stored = useLoad((signal) => load({ offline: true }, signal), keys)
  const withUpstream = useLoad((signal) => load({ offline: false }, signal), keys)
  return {
    ...(withUpstream.value === undefined ? stored : withUpstream),
    isQuerying: withUpstream.isPending,
    upstreamProblem: withUpstream.value?.problem ?? withUpstream.problem?.detail,
    reload() {
      stored.reload()
      withUpstream.reload()
    },
  }
}
