import type { checkVersion } from '../../../api-types/findings.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { FindingsCard, findingCount } from '../advisories/findings-card.tsx'
import { NoAdvisories } from '../advisories/set-status.tsx'
import { checksOwnFilesOnly, type ShownArtifact } from './shown-artifact.ts'

const OWN_FILES_ONLY = "Only the library's own files are checked here, not its dependencies."

/**
 * Checks a version against the advisories. Returns the result, and the count and content of the
 * Findings tab. The result is undefined until the check succeeds, or if the server has no
 * advisories.
 */
export function useFindings(shown: ShownArtifact) {
  const artifact = shown.name
  const { version } = shown.version
  const input = { artifact, version, ownOnly: checksOwnFilesOnly(shown) }
  const loading = useLoad(
    (signal) => callRepository<typeof checkVersion>('check-version', input, signal),
    [input],
  )
  const content = (
    <Loaded from={loading}>
      {(checked) =>
        checked.advisories === undefined ? (
          <NoAdvisories />
        ) : (
          <FindingsCard
            title={`Findings in ${version}`}
            artifact={`${artifact}:${version}`}
            checked={checked}
            status={checked.advisories}
            remark={input.ownOnly && OWN_FILES_ONLY}
            onChange={loading.reload}
          />
        )
      }
    </Loaded>
  )
  const checked = loading.value?.advisories ? loading.value : undefined
  return { checked, count: checked && findingCount([checked]), content }
}
