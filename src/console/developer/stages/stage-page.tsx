import { useState } from 'preact/hooks'
import type { dropStage, publishStage, ShownStage, StageChecks } from '../../../api-types/stages.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { callRepository } from '../../api/client.ts'
import { confirmPlan } from '../../api/confirm-plan.ts'
import { useSession } from '../../api/session.ts'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Empty, Loaded, Notice, Spinner } from '../../components/feedback.tsx'
import { Card, Facts, Page } from '../../components/page.tsx'
import { withControls } from '../../components/remedy.ts'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { toast } from '../../components/toast.tsx'
import { announceWarnings, WarningList } from '../../components/warning-list.tsx'
import { showBytes, showCount } from '../../format.ts'
import type { PageProps } from '../../page-route.ts'
import { CheckFields } from '../check-fields.tsx'
import { StageState, useStage } from './shown-stage.tsx'

export function StagePage({ params: { id } }: PageProps<'id'>) {
  const [checks, setChecks] = useState<StageChecks>({})
  const loading = useStage(id, checks)
  const { value: stage, isPending, problem, reload } = loading
  const isChecked = !isPending && problem === undefined
  const placeholder = isPending && <Spinner />
  const actions = stage?.state === 'open' && (
    <Actions stage={stage} checks={checks} isChecked={isChecked} onDone={reload} />
  )
  return (
    <Page
      title={`Stage ${id}`}
      status={stage && <StageState stage={stage} />}
      crumbs={[{ label: 'Stages', href: '/stages' }]}
      actions={actions}
    >
      <Loaded from={loading}>
        {(loaded) => (
          <>
            <Overview stage={loaded} />
            {loaded.state === 'open' ? (
              <Card title="Checks" actions={<Button onClick={reload}>Check again</Button>}>
                <CheckFields checks={checks} remembered={loaded.failOn} onChange={setChecks} />
                {isChecked ? <Results stage={loaded} /> : placeholder}
              </Card>
            ) : (
              <WarningList warnings={loaded.warnings} />
            )}
            {(loaded.state === 'open' || loaded.artifacts.length > 0) && <Modules stage={loaded} />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

type StageProps = { readonly stage: ShownStage }

type ActionsProps = StageProps & {
  readonly checks: StageChecks
  /** Whether the results in `stage` were computed with the current `checks`. */
  readonly isChecked: boolean
  readonly onDone: () => void
}

function Actions({ stage, checks, isChecked, onDone }: ActionsProps) {
  const { id, repository, artifacts, faults } = stage
  const confirm = <Outcome,>(act: (plan: string | undefined) => Promise<Outcome>) =>
    confirmPlan(stage, { act, refresh: onDone })
  const publish = async () => {
    const published = await confirm((plan) =>
      callRepository<typeof publishStage>('publish-stage', { id, ...checks, plan }),
    )
    announceWarnings(published.warnings)
    toast(`Published ${showCount(published.artifacts.length, 'module')} in ${repository}.`)
    onDone()
  }
  const drop = async () => {
    await confirm((plan) => callRepository<typeof dropStage>('drop-stage', { id, plan }))
    toast(`Dropped stage ${id}.`)
    onDone()
  }
  return (
    <>
      <ConfirmButton verb="Drop" subject={`stage ${id}`} kind="danger" onConfirm={drop}>
        This permanently deletes {showCount(stage.files, 'file')} of{' '}
        {showCount(artifacts.length, 'module')}. Nothing moves to the trash.
      </ConfirmButton>
      <DialogButton
        text="Publish"
        kind="primary"
        disabled={!isChecked || faults.length > 0}
        title={`Publish ${showCount(artifacts.length, 'module')} in ${repository}?`}
        submit="Publish"
        onSubmit={publish}
      >
        <p>Builds can use the release immediately. It cannot be changed afterwards.</p>
        <WarningList warnings={stage.warnings} />
      </DialogButton>
    </>
  )
}

function Overview({ stage }: StageProps) {
  const { publicUrl } = useSession()
  const isOpen = stage.state === 'open'
  const facts = {
    Repository: stage.repository,
    'Opened by': stage.openedBy,
    'Shared with': stage.with.length > 0 ? stage.with.join(', ') : undefined,
    Opened: <Time ms={stage.openedMs} />,
    Expires: isOpen ? <Time ms={stage.expiresMs} /> : undefined,
    Outcome: stage.outcome,
  }
  return (
    <Card>
      <Facts facts={facts} />
      {isOpen && (
        <>
          <p class="faint">Builds deploy to this URL, and tests resolve from it.</p>
          <CodeBlock text={publicUrl + stage.path} label="the URL of the stage" />
        </>
      )}
    </Card>
  )
}

function Results({ stage: { faults, warnings } }: StageProps) {
  const paragraphs = (texts: readonly string[]) =>
    texts.map((text) => (
      <p key={text} class="breakable">
        {withControls(text)}
      </p>
    ))
  return (
    <>
      {faults.length === 0 ? (
        <PublishableNotice hasWarnings={warnings.length > 0} />
      ) : (
        <Notice tone="bad">
          <strong>The stage has {showCount(faults.length, 'error')}:</strong>
          {paragraphs(faults.map(({ detail }) => detail))}
        </Notice>
      )}
      {warnings.length > 0 && <Notice tone="warning">{paragraphs(warnings)}</Notice>}
    </>
  )
}

function PublishableNotice({ hasWarnings }: { readonly hasWarnings: boolean }) {
  if (!hasWarnings) return <Notice tone="good">No errors found.</Notice>
  return <Notice tone="neutral">The stage can be published, but read the warnings first.</Notice>
}

/** Number of modules shown initially. */
const MODULE_ROWS_MAX = 50

function Modules({ stage }: StageProps) {
  return (
    <Card title="Modules">
      <Table
        label="Modules"
        columns={COLUMNS}
        rows={stage.artifacts}
        keyOf={({ artifact }) => artifact}
        rowsMax={MODULE_ROWS_MAX}
        empty={<Empty title="Nothing has been deployed yet" />}
      />
    </Card>
  )
}

const COLUMNS: readonly Column<ShownStage['artifacts'][number]>[] = [
  {
    title: 'Module',
    sortBy: ({ artifact }) => artifact,
    cell: ({ artifact }) => <span class="breakable">{artifact}</span>,
  },
  { title: 'Files', kind: 'number', isOptional: true, cell: ({ files }) => files },
  {
    title: 'Size',
    kind: 'number',
    sortBy: ({ bytes }) => bytes,
    cell: ({ bytes }) => showBytes(bytes),
  },
]
