import type { UpstreamSummary } from '../../../api-types/repositories.ts'
import { shownState } from '../../../api-types/upstream-state.ts'
import { Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showBytes, showCount, showDuration, showNumber, showPercent } from '../../format.ts'
import { Figures } from '../components/figures.tsx'

/** Shows the state of a proxy's upstream, and its request statistics since the nodes started. */
export function UpstreamCard({ upstream }: { readonly upstream: UpstreamSummary }) {
  const {
    state,
    on: affectedNodes,
    waitMs,
    advice,
    stored,
    hits,
    misses,
    requests,
    errors,
    guesses,
  } = upstream
  const outcomes = Object.entries(requests).filter(([, count]) => count > 0)
  return (
    <>
      {(state === 'blocked' || state === 'resting') && (
        <Notice tone={state === 'blocked' ? 'bad' : 'warning'}>
          <strong>
            {state === 'blocked'
              ? 'The upstream keeps failing'
              : 'The upstream has asked Aether to pause requests'}
            {affectedNodes && ` on ${affectedNodes.join(', ')}`}.
          </strong>{' '}
          {waitMs !== undefined && `Requests resume in ${showDuration(waitMs)}. `}
          {advice}
        </Notice>
      )}
      {shownState(upstream) === 'failing' && (
        <Notice tone="warning">
          <strong>The latest request to the upstream failed.</strong> {advice}
        </Notice>
      )}
      <Card>
        <Figures
          figures={[
            {
              label: 'Stored',
              value: showBytes(stored.bytes),
              note: showCount(stored.files, 'file'),
            },
            {
              label: 'Hit ratio',
              value: showHitRatio(upstream),
              note: `${showCount(hits, 'hit')}, ${showCount(misses, 'miss', 'misses')}`,
            },
            {
              label: 'Requests to the upstream',
              value: showNumber(outcomes.reduce((sum, [, count]) => sum + count, 0)),
              note: outcomes
                .map(([outcome, count]) => `${showNumber(count)} ${outcome}`)
                .join(', '),
            },
            ...(guesses?.sent
              ? [
                  {
                    label: 'Prefetched files',
                    value: showNumber(guesses.sent),
                    note: `${showNumber(guesses.used)} used`,
                  },
                ]
              : []),
          ]}
        />
      </Card>
      {errors.length > 0 && (
        <Card title="Latest errors">
          <Table
            label="Latest errors"
            columns={ERROR_COLUMNS}
            rows={errors}
            keyOf={(error) => `${error.timeMs} ${error.node} ${error.reason}`}
          />
        </Card>
      )}
    </>
  )
}

const ERROR_COLUMNS: readonly Column<UpstreamSummary['errors'][number]>[] = [
  { title: 'When', cell: ({ timeMs }) => <Time ms={timeMs} /> },
  { title: 'Node', isOptional: true, cell: ({ node }) => node },
  { title: 'Reason', cell: ({ reason }) => <span class="breakable">{reason}</span> },
]

export function showHitRatio({ hitRatio }: UpstreamSummary): string {
  return hitRatio === undefined ? '–' : showPercent(hitRatio)
}
