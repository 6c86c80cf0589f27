import type { listRepositories, listUpstreams } from '../../../api-types/repositories.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { REGULARLY } from '../refresh.ts'

/** Polls all repositories with their settings, and the status of each proxy's upstream. */
export function useRepositories() {
  const load = async (signal: AbortSignal) => {
    const [{ repositories }, { remotes, silent }] = await Promise.all([
      callRepository<typeof listRepositories>('list-repositories', {}, signal),
      callRepository<typeof listUpstreams>('list-upstreams', {}, signal),
    ])
    return { repositories, upstreams: remotes, silent }
  }
  return useLoad(load, [], REGULARLY)
}
