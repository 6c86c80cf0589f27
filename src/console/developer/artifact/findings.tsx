import type { checkVersion } from '../../../api-types/findings.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { FindingsCard, findingCount } from '../advisories/findings-card.tsx'
import { AdvisorySetAge, NoAdvisories } from '../advisories/set-status.tsx'
import { checksOwnFilesOnly, type ShownArtifact } from './shown-artifact.ts'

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
          <>
            <AdvisorySetAge status={checked.advisories} />
            {input.ownOnly && (
              <p class="faint small">
                These findings are in the library's own files. Findings in its dependencies are
                shown on the pages of your artifacts that use it.
              </p>
            )}
            <FindingsCard
              title={`Findings in ${version}`}
              artifact={`${artifact}:${version}`}
              checked={checked}
              onChange={loading.reload}
            />
          </>
        )
      }
    </Loaded>
  )
  const checked = loading.value?.advisories ? loading.value : undefined
  return { checked, count: checked && findingCount([checked]), content }
}
