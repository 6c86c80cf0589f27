import type { getArtifact } from '../../api-types/catalog.ts'
import type { getLibrary } from '../../api-types/library.ts'
import { callRepository } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { Select } from '../components/form.tsx'

/** A longer menu would be unusable. Any version can still be named in the URL. */
const VERSIONS_MAX = 1_000

/** Loads the stored versions, highest first, and then those that an upstream offers. */
export function useVersions(artifact: string, repository: string | undefined): readonly string[] {
  const request = { artifact, repository }
  const stored = useLoad(
    (signal) =>
      callRepository<typeof getArtifact>('artifact', { ...request, limit: VERSIONS_MAX }, signal),
    [request],
  ).value
  const isProxied = stored?.isProxied
  const offered = useLoad(
    async (signal) =>
      isProxied ? callRepository<typeof getLibrary>('library', request, signal) : undefined,
    [request, isProxied],
  ).value
  return (offered ?? stored)?.versions.slice(0, VERSIONS_MAX).map(({ version }) => version) ?? []
}

type Props = {
  readonly label: string
  readonly versions: readonly string[]
  readonly value: string
  readonly onChange: (version: string) => void
}

export function VersionSelect({ label, versions, value, onChange }: Props) {
  const options = versions.includes(value) ? versions : [value, ...versions]
  return (
    <div class="version-select">
      <Select label={label} name={label} options={options} value={value} onChange={onChange} />
    </div>
  )
}
