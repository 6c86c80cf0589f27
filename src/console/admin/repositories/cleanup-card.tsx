import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { describeExpired, hasOnlyFiles } from '../../../api-types/cleanup-text.ts'
import type { Infer } from '../../../api-types/endpoint.ts'
import type { cleanUp } from '../../../api-types/lifecycle.ts'
import type { changeRepository, Repository } from '../../../api-types/repositories.ts'
import { TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { callRepository } from '../../api/client.ts'
import { confirmPlan } from '../../api/confirm-plan.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Notice } from '../../components/feedback.tsx'
import { Form, type FormValues } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { toast } from '../../components/toast.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { showBytes, showCount, showNumber } from '../../format.ts'
import { href } from '../../location.ts'
import { compareNames } from '../compare-names.ts'
import { SettingFields } from './setting-fields.tsx'
import { changesOf, formSettings, textOf } from './settings.ts'

type Report = Infer<typeof cleanUp.output>
type Changes = Record<string, unknown>

/** The report of a cleanup or dry run, and the unsaved rule changes that it used. */
type CleanupOutcome = { readonly report: Report; readonly changes: Changes }

const VERSIONS_INTRO =
  'Rules select the versions and raw files to keep. Once you set a number or a time, cleanup moves what no rule selects to the trash. It always keeps the newest version and newest final release of each artifact. It also keeps versions that applications run, and dependencies of kept versions.'

const PROXY_INTRO =
  'Cached files that no rule keeps are deleted permanently, and fetched again when a build needs them. Imported files stay, and so does everything while the proxy is offline.'

/** Number of rows that each table of a preview shows initially. */
const PREVIEW_ROWS_MAX = 20

type CleanupProps = { readonly repository: Repository; readonly onChange: () => void }

/** Edits a repository's cleanup rules. Rules can be saved or run only after a preview. */
export function CleanupCard({ repository, onChange }: CleanupProps) {
  const { name, type, isDeclared, readOnly, offline } = repository
  const rules = formSettings(type, 'cleanup')
  const [outcome, setOutcome] = useState<CleanupOutcome>()
  const showPreview = async (changes: Changes) =>
    setOutcome({ report: await previewRules(name, changes), changes })
  const refresh = (changes: Changes) => showPreview(changes).then(onChange)
  // The form follows the polled rules until the user begins to edit them.
  const [edited, setEdited] = useState<Repository>()
  const shown = edited ?? repository
  const edit = () => {
    setEdited(shown)
    setOutcome(undefined)
  }
  const preview = ({ text }: FormValues) => showPreview(changesOf(rules, shown, text, repository))
  const save = async ({ report, changes }: CleanupOutcome) => {
    await saveRules(report, changes, () => refresh(changes))
    toast('Saved the rules.')
    setEdited(undefined)
    setOutcome({ report, changes: {} })
    onChange()
  }
  const run = async (previewed: Report) => {
    const report = await confirmPlan(previewed, {
      act: (plan) => callRepository<typeof cleanUp>('clean-up', { repository: name, plan }),
      refresh: () => refresh({}),
    })
    setOutcome({ report, changes: {} })
    onChange()
  }
  const nextStepButton = ({ report, changes }: CleanupOutcome) => {
    const expiredFiles = report.expired?.files ?? 0
    const hasUnsavedChanges = Object.keys(changes).length > 0
    if (hasUnsavedChanges) {
      if (isDeclared) return null
      return (
        <DialogButton
          key="save"
          text="Save rules"
          title={`Save the rules of ${name}?`}
          submit="Save"
          isDangerous={report.versions + expiredFiles > 0}
          onSubmit={() => save({ report, changes })}
        >
          <p>
            {readOnly || offline
              ? `The rules do not run while ${name} is ${readOnly ? 'read-only' : 'offline'}. `
              : 'The rules run within ten minutes, and then once a day. '}
            {!hasOnlyFiles(report) && `They would currently remove ${describeVersions(report)}. `}
            {describeExpired(report)}
          </p>
        </DialogButton>
      )
    }
    const removableCount = report.versions + (report.surplus?.builds ?? 0) + expiredFiles
    if (removableCount === 0 || readOnly) return null
    return (
      <DialogButton
        key="run"
        text="Clean up now"
        title={`Clean up ${name}?`}
        submit="Clean up"
        isDangerous
        onSubmit={() => run(report)}
      >
        <p>
          {!hasOnlyFiles(report) &&
            `This moves ${describeRemoved(report)} to the trash, where they stay for ${TRASH_DAYS} days. `}
          {describeExpired(report)}
        </p>
      </DialogButton>
    )
  }

  return (
    <>
      <Card title="Cleanup">
        <p class="faint">{type === 'proxy' ? PROXY_INTRO : VERSIONS_INTRO}</p>
        <div onInput={edit}>
          <Form submit="Preview" onSubmit={preview}>
            <SettingFields
              key={rules.map((rule) => textOf(rule, shown)).join(';')}
              settings={rules}
              repository={shown}
            />
          </Form>
        </div>
      </Card>
      {outcome && (
        <div ref={scrollIntoView}>
          {outcome.report.dryRun ? (
            <Card title="Preview" actions={nextStepButton(outcome)}>
              <CleanupPreview report={outcome.report} />
            </Card>
          ) : (
            <CompletedNotice report={outcome.report} />
          )}
        </div>
      )}
    </>
  )
}

/** Reveals the preview, which appears below the window's edge on a small screen. */
function scrollIntoView(element: Element | null): void {
  element?.scrollIntoView({ block: 'nearest' })
}

export function previewRules(repository: string, settings: Changes): Promise<Report> {
  return callRepository<typeof cleanUp>('clean-up', { repository, dryRun: true, settings })
}

/** Saves the rules of a preview, unless they would now remove something else. */
export function saveRules(shown: Report, settings: Changes, refresh: () => unknown) {
  const name = shown.repository
  return confirmPlan(shown, {
    act: (plan) =>
      callRepository<typeof changeRepository>('change-repository', { name, settings, plan }),
    refresh,
  })
}

/** Shows what the cleanup rules would remove, based on the report of a dry run. */
export function CleanupPreview({ report }: { readonly report: Report }) {
  return (
    <>
      <WarningList warnings={report.warnings} />
      <p role="status">
        {!hasOnlyFiles(report) && (
          <>
            These rules would move <strong>{describeRemoved(report)}</strong> to the trash, and keep{' '}
            {describeKept(report)}.{' '}
          </>
        )}
        {describeExpired(report)}
      </p>
      <Table
        label="Versions to remove"
        columns={COLUMNS}
        rows={[...report.listed, ...(report.expired?.listed ?? [])].toSorted((a, b) =>
          compareNames(a.artifact, b.artifact),
        )}
        keyOf={({ artifact }) => artifact}
        rowsMax={PREVIEW_ROWS_MAX}
      />
      <SurplusBuilds report={report} />
      <KeptDependencies report={report} />
      <Table
        label="Kept by the rules"
        columns={KEPT_COLUMNS}
        rows={report.kept ?? []}
        keyOf={({ artifact }) => artifact}
        rowsMax={PREVIEW_ROWS_MAX}
      />
    </>
  )
}

function SurplusBuilds({ report: { surplus } }: { readonly report: Report }) {
  if (!surplus?.builds) return null
  return (
    <>
      <p>The limit applies by itself only to newly deployed versions.</p>
      <Table
        label="Old builds to remove"
        columns={SURPLUS_COLUMNS}
        rows={surplus.listed.toSorted((a, b) => compareNames(a.artifact, b.artifact))}
        keyOf={({ artifact }) => artifact}
        rowsMax={PREVIEW_ROWS_MAX}
      />
    </>
  )
}

function KeptDependencies({
  report: { needed = [], neededVersions = 0 },
}: {
  readonly report: Report
}) {
  if (needed.length === 0) return null
  return (
    <>
      <p>Kept because they are needed or were restored: {showCount(neededVersions, 'version')}.</p>
      <Table
        label="Versions kept as dependencies"
        columns={KEPT_COLUMNS}
        rows={needed.toSorted((a, b) => compareNames(a.artifact, b.artifact))}
        keyOf={({ artifact }) => artifact}
        rowsMax={PREVIEW_ROWS_MAX}
      />
    </>
  )
}

function CompletedNotice({ report }: { readonly report: Report }) {
  const { deletion, keptVersions } = report
  return (
    <Notice tone="good">
      <p>
        {!hasOnlyFiles(report) &&
          `Moved ${describeRemoved(report)} to the trash, and kept ${showCount(keptVersions, 'version')}. `}
        {describeExpired(report)}{' '}
        {deletion && <Link href={href`/trash?deletion=${deletion}`}>Review or undo.</Link>}
      </p>
    </Notice>
  )
}

const COLUMNS: readonly Column<Report['listed'][number]>[] = [
  {
    title: 'To remove',
    sortBy: (row) => row.artifact,
    cell: ({ artifact }) => <span class="breakable">{artifact}</span>,
  },
  {
    title: 'Size',
    kind: 'number',
    sortBy: (row) => row.bytes,
    cell: (row) => showBytes(row.bytes),
  },
]

const SURPLUS_COLUMNS: readonly Column<NonNullable<Report['surplus']>['listed'][number]>[] = [
  ...COLUMNS,
  { title: 'Old builds', kind: 'number', cell: (row) => showNumber(row.builds) },
]

const KEPT_COLUMNS: readonly Column<NonNullable<Report['needed']>[number]>[] = [
  { title: 'Kept', cell: ({ artifact }) => <span class="breakable">{artifact}</span> },
  { title: 'Reason', cell: ({ reason }) => <span class="breakable">{reason}</span> },
]

function describeRemoved(report: Report): string {
  const { surplus } = report
  if (!surplus?.builds) return describeVersions(report)
  const builds = `${showCount(surplus.builds, 'old build')} (${showBytes(surplus.bytes)})`
  return `${describeVersions(report)} and ${builds}`
}

/**
 * Formats the number of kept versions, to follow `describeRemoved` in a sentence. The noun is
 * repeated only if that text ends with old builds.
 */
function describeKept({ keptVersions, surplus }: Report): string {
  return surplus?.builds ? showCount(keptVersions, 'version') : showNumber(keptVersions)
}

function describeVersions({ versions, bytes }: Report): string {
  return `${showCount(versions, 'version')} (${showBytes(bytes)})`
}
