import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import type { checkApplication } from '../../../api-types/findings.ts'
import { formatGav } from '../../../maven/model/coordinates.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { FindingsCard, findingCount } from '../../developer/advisories/findings-card.tsx'
import { NoAdvisories } from '../../developer/advisories/set-status.tsx'
import { parseSliceCoordinates } from './slice-coordinates.ts'

/**
 * Returns the content of the findings tab, and the number of open findings (undefined while
 * unknown).
 */
export function useFindings({ name: blueprint, revision, state, canary }: BlueprintStatus) {
  const loading = useLoad(
    (signal) => callRepository<typeof checkApplication>('check-application', { blueprint }, signal),
    [blueprint, revision, state, canary?.revision],
    { keepsPrevious: true },
  )
  const content = (
    <Loaded from={loading}>
      {({ slices, advisories }) =>
        advisories === undefined ? (
          <NoAdvisories />
        ) : (
          slices.map((checked) => {
            const { slice, role, artifact } = checked
            const roleSuffix = role === 'desired' ? '' : ` (${role})`
            return (
              <FindingsCard
                key={`${slice} ${role}`}
                title={`${slice}: ${artifact}${roleSuffix}`}
                artifact={dismissalTarget(artifact)}
                checked={checked}
                status={advisories}
                onChange={loading.reload}
              />
            )
          })
        )
      }
    </Loaded>
  )
  return { count: loading.value?.advisories && findingCount(loading.value.slices), content }
}

/** Returns the `group:artifact:version` that a slice's dismissals apply to. */
function dismissalTarget(artifact: string): string {
  return formatGav(parseSliceCoordinates(artifact))
}
