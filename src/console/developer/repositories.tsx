import type { Repository } from '../../api-types/repositories.ts'
import { request } from '../api/client.ts'
import { type Loading, useLoad } from '../api/use-load.ts'
import { useQueryParameter } from '../location.ts'

export type VisibleRepository = Pick<Repository, 'name' | 'type'>

/** Loads the repositories that the user may read, from the Nexus-compatible endpoint. */
export function useRepositories(): Loading<readonly VisibleRepository[]> {
  return useLoad(async (signal) => {
    return (await request('/service/rest/v1/repositories', { signal })).json()
  }, [])
}

/** Renders a dropdown that sets the `repository` query parameter of the page's URL. */
export function RepositoryFilter() {
  const [chosen, choose] = useQueryParameter('repository')
  const { value: repositories = [] } = useRepositories()
  const names = new Set(['', ...repositories.map(({ name }) => name), chosen])
  return (
    <select
      aria-label="Repository"
      value={chosen}
      onChange={(event) => choose(event.currentTarget.value)}
    >
      {[...names].map((name) => (
        <option key={name} value={name}>
          {name || 'All repositories'}
        </option>
      ))}
    </select>
  )
}
