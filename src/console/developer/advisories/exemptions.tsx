import type { Exemption } from '../../../api-types/advisories.ts'
import type { listExemptions, unexemptVersion } from '../../../api-types/advisory-methods.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showDateTime } from '../../format.ts'

type Listed = Exemption & { readonly hasEnded: boolean }

/** The versions that proxy repositories serve in spite of their advisories. */
export function Exemptions() {
  const mayChange = useSession().may('administer')
  const listed = useLoad(
    (signal) => callRepository<typeof listExemptions>('exemptions', {}, signal),
    [],
  )
  const actions: Column<Listed> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ component }) => (
      <ConfirmButton
        verb="Take back"
        subject={`the exemption of ${component}`}
        onConfirm={() =>
          callRepository<typeof unexemptVersion>('unexempt', { component }).then(listed.reload)
        }
      >
        Builds that download it fail at once where a repository refuses it.
      </ConfirmButton>
    ),
  }
  return (
    <Loaded from={listed}>
      {({ exemptions }) => (
        <Card>
          <Table
            label="Exemptions"
            columns={mayChange ? [...COLUMNS, actions] : COLUMNS}
            rows={exemptions.toReversed()}
            keyOf={({ component }) => component}
            empty={
              <Empty title="Nothing is exempt from refusal">
                An administrator exempts a version with <code>aether advisories exempt</code>.
              </Empty>
            }
            isStacked
          />
        </Card>
      )}
    </Loaded>
  )
}

const COLUMNS: readonly Column<Listed>[] = [
  { title: 'Version', cell: ({ component }) => <code class="anywhere">{component}</code> },
  { title: 'Reason', cell: ({ reason }) => <span class="anywhere">{reason}</span> },
  { title: 'By', cell: ({ by }) => by },
  {
    title: 'Until',
    sortBy: ({ untilMs }) => untilMs,
    cell: ({ untilMs, hasEnded }) => (
      <span>
        {showDateTime(untilMs)} {hasEnded && <Badge>ended</Badge>}
      </span>
    ),
  },
]
