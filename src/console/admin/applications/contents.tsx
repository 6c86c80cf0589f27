import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import type { getRunningContents } from '../../../api-types/contents.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { ContentsCard } from '../../components/contents-card.tsx'
import { Empty, Loaded } from '../../components/feedback.tsx'

/** Lists the libraries that each slice runs with. */
export function Contents({
  status: { name, revision, canary, state },
}: {
  readonly status: BlueprintStatus
}) {
  const loading = useLoad(
    (signal) =>
      callRepository<typeof getRunningContents>('running-contents', { blueprint: name }, signal),
    [name, revision, canary?.revision, state],
  )
  return (
    <Loaded from={loading}>
      {({ slices }) =>
        slices.length === 0 ? (
          <Empty title="No jars were found for this application" />
        ) : (
          slices.map(({ slice, artifact, role, contents }) => {
            const roleSuffix = role === 'desired' ? '' : ` (${role})`
            const title = `${slice}: ${artifact}${roleSuffix}`
            return <ContentsCard key={title} title={title} contents={contents} />
          })
        )
      }
    </Loaded>
  )
}
