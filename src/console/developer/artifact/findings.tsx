import type { checkVersion } from '../../../api-types/findings.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { FindingsCard, openFindings } from '../advisories/findings-card.tsx'
import { NoAdvisories, SetAge } from '../advisories/set-status.tsx'
import type { ShownArtifact } from './shown-artifact.ts'

/** The open findings of the version, undefined while unknown, and the content of their tab. */
export function useFindings({ name: artifact, version: { version } }: ShownArtifact) {
  const loading = useLoad(
    (signal) => callRepository<typeof checkVersion>('check-version', { artifact, version }, signal),
    [artifact, version],
  )
  const content = (
    <Loaded from={loading}>
      {(checked) =>
        checked.advisories === undefined ? (
          <NoAdvisories />
        ) : (
          <>
            <SetAge status={checked.advisories} />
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
  return { open: loading.value?.advisories && openFindings(loading.value), content }
}
