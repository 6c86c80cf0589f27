import type { Exemption } from '../../../api-types/advisories.ts'
import type {
  exemptVersions,
  listExemptions,
  unexemptVersion,
} from '../../../api-types/advisory-methods.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Field, type FormValues } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { announceWarnings } from '../../components/warning-list.tsx'
import { showDateTime } from '../../format.ts'

type ListedExemption = Exemption & { readonly hasEnded: boolean }

/**
 * Lists current and expired exemptions, which let proxies serve a version despite its advisories.
 */
export function Exemptions() {
  const mayChange = useSession().may('administer')
  const listing = useLoad(
    (signal) => callRepository<typeof listExemptions>('exemptions', {}, signal),
    [],
  )
  const actions: Column<ListedExemption> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ component }) => (
      <ConfirmButton
        verb="Revoke"
        subject={`the exemption of ${component}`}
        onConfirm={() =>
          callRepository<typeof unexemptVersion>('unexempt', { component }).then(listing.reload)
        }
      >
        Without the exemption, repositories that reject vulnerable versions stop serving this
        version immediately.
      </ConfirmButton>
    ),
  }
  const exempt = async ({ text }: FormValues) => {
    const input = { components: [text('component')], reason: text('reason'), until: text('until') }
    const { warnings } = await callRepository<typeof exemptVersions>('exempt', input)
    announceWarnings(warnings)
    listing.reload()
  }
  const addButton = (
    <DialogButton
      text="Add exemption"
      icon="plus"
      title="Serve a version despite its advisories"
      submit="Exempt"
      onSubmit={exempt}
    >
      <Field name="component" label="Version" required placeholder="org.lib:lib:1.0" />
      <Field name="reason" label="Reason" required maxLength={500} />
      <Field
        name="until"
        label="Until"
        required
        defaultValue="90d"
        hint="A duration such as 90d, or a date as YYYY-MM-DD."
      />
    </DialogButton>
  )
  return (
    <Loaded from={listing}>
      {({ exemptions }) => (
        <Card title="Exemptions" actions={mayChange && addButton}>
          <Table
            label="Exemptions"
            columns={mayChange ? [...COLUMNS, actions] : COLUMNS}
            rows={exemptions.toReversed()}
            keyOf={({ component }) => component}
            empty={
              <Empty title="No exemptions">
                An administrator can let builds download a version that a proxy would otherwise
                reject.
              </Empty>
            }
            isStacked
          />
        </Card>
      )}
    </Loaded>
  )
}

const COLUMNS: readonly Column<ListedExemption>[] = [
  { title: 'Version', cell: ({ component }) => <code class="anywhere">{component}</code> },
  { title: 'Reason', cell: ({ reason }) => <span class="anywhere">{reason}</span> },
  { title: 'By', cell: ({ by }) => by },
  {
    title: 'Until',
    sortBy: ({ untilMs }) => untilMs,
    cell: ({ untilMs, hasEnded }) => (
      <span>
        {showDateTime(untilMs)} {hasEnded && <Badge>expired</Badge>}
      </span>
    ),
  },
]
