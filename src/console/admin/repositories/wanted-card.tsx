import type { listWanted } from '../../../api-types/mirror.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { CodeBlock } from '../../components/code.tsx'
import { Empty, Loaded, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'

/** Shows the list of `aether mirror wanted`. */
export function WantedCard() {
  const list = useLoad((signal) => callRepository<typeof listWanted>('list-wanted', {}, signal), [])
  return (
    <Card title="Wanted by builds">
      <p>
        Builds could not download these artifacts from offline upstreams. Save the list with{' '}
        <code>aether mirror wanted</code>, and pass it to <code>aether mirror fetch --closure</code>{' '}
        outside the air gap.
      </p>
      <Loaded from={list}>
        {({ wanted, heldBack = [], isFull }) => (
          <>
            {isFull && (
              <Notice tone="warning">
                The list is full, so the oldest requests may have been dropped.
              </Notice>
            )}
            {wanted.length === 0 ? (
              <Empty title="The list is empty">
                It omits blocked versions, and groupIds that are deployed here or private.
              </Empty>
            ) : (
              <CodeBlock label="Wanted artifacts" text={wanted.join('\n')} />
            )}
            {heldBack.length > 0 && (
              <>
                <p>
                  These names may be your own, so they are not on the list. If one is a third
                  party's, add its line by hand.
                </p>
                <CodeBlock label="Names held back" text={heldBack.join('\n')} />
              </>
            )}
          </>
        )}
      </Loaded>
    </Card>
  )
}
