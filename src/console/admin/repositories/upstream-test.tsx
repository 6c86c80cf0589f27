import { useEffect, useState } from 'preact/hooks'
import { useHistoryState } from 'wouter-preact/use-browser-location'
import type { resetUpstream, testUpstream, UpstreamTest } from '../../../api-types/repositories.ts'
import { callRepository } from '../../api/client.ts'
import { useAction } from '../../api/use-action.ts'
import { Button } from '../../components/button.tsx'
import { Notice, ProblemNotice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { withEditSettings } from '../../components/remedy.ts'
import { toast } from '../../components/toast.tsx'

type Props = { readonly name: string; readonly onChange: () => void }

const TONES = { reachable: 'good', failed: 'warning', offline: 'info' } as const

/** Offers to test or reset a proxy's upstream. A newly added proxy is tested automatically. */
export function UpstreamTestCard({ name, onChange }: Props) {
  const [outcome, setOutcome] = useState<UpstreamTest>()
  const isNew = useHistoryState<{ isNew?: boolean } | null>()?.isNew
  const test = useAction(async () => {
    setOutcome(undefined)
    setOutcome(await callRepository<typeof testUpstream>('test-upstream', { name }))
    onChange()
  })
  const reset = useAction(async () => {
    await callRepository<typeof resetUpstream>('reset-upstream', { name })
    toast(`Cleared earlier failures and “not found” responses for ${name}.`)
    onChange()
  })
  useEffect(() => {
    if (isNew) void test.run()
    else setOutcome(undefined)
  }, [isNew])
  const actions = (
    <>
      <Button isBusy={reset.isBusy} onClick={reset.run}>
        Reset
      </Button>
      <Button isBusy={test.isBusy} onClick={test.run}>
        Test connection
      </Button>
    </>
  )
  return (
    <Card title="Connection" actions={actions}>
      <ProblemNotice problem={test.problem ?? reset.problem} />
      {outcome && (
        <Notice tone={TONES[outcome.result]}>
          <p class="breakable">{outcome.message}</p>
          {outcome.advice && <p>{withEditSettings(outcome.advice)}</p>}
        </Notice>
      )}
      <p class="faint small">
        A test sends one request from this node. A reset clears cached failures and “not found”
        responses on all nodes, so the nodes query the upstream again.
      </p>
    </Card>
  )
}
