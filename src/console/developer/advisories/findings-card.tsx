/** Components that show the findings of one version or slice. */

import { Link } from 'wouter-preact'
import type { AdvisorySetStatus } from '../../../api-types/advisories.ts'
import {
  allFindings,
  commonName,
  isAtLeast,
  JUSTIFICATIONS,
} from '../../../api-types/advisories-text.ts'
import type { dismissFinding } from '../../../api-types/advisory-methods.ts'
import type { AdvisoryCheck, LocatedFinding } from '../../../api-types/findings.ts'
import { libraryKeyOf, libraryOf } from '../../../api-types/upgrades-text.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { DottedName } from '../../components/dotted-name.tsx'
import { Notice } from '../../components/feedback.tsx'
import { Field, type FormValues, Select } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { TableCard } from '../../components/table-card.tsx'
import { announceWarnings } from '../../components/warning-list.tsx'
import { showDateTime } from '../../format.ts'
import { FINDING_COLUMNS, keyOfFinding } from './columns.tsx'
import { Advisories, LIBRARY_COLUMNS, type VulnerableLibrary } from './library-columns.tsx'
import { CheckCaveats } from './set-status.tsx'

type Props = {
  readonly title: string
  /** The `group:artifact:version` that dismissals apply to. */
  readonly artifact: string
  readonly checked: AdvisoryCheck
  readonly status: AdvisorySetStatus
  readonly remark?: string | undefined
  readonly onChange: () => void
}

export function openFindings(checked: AdvisoryCheck): readonly LocatedFinding[] {
  return allFindings(checked).filter(({ dismissal }) => dismissal === undefined)
}

/**
 * Counts the rows of the findings tab, which has one for each vulnerable library. Returns undefined
 * instead of 0 if anything could not be checked.
 */
export function findingCount(checks: readonly AdvisoryCheck[]): number | undefined {
  const count = checks.flatMap(groupByLibrary).length
  if (count === 0 && checks.some(({ doubts }) => doubts.length > 0)) return undefined
  return count
}

type LibraryFindings = VulnerableLibrary & { readonly findings: readonly LocatedFinding[] }

/** Groups the open findings by library, most severe first. */
function groupByLibrary(checked: AdvisoryCheck): LibraryFindings[] {
  const byLibrary = Map.groupBy(openFindings(checked), libraryKeyOf)
  return [...byLibrary.values()].flatMap((findings) => {
    const [worst] = findings
    if (worst === undefined) return []
    const components = new Set(findings.map(({ component }) => component))
    const upgrades = (checked.upgrades ?? []).filter(({ component }) => components.has(component))
    const advisoriesById = new Map(findings.map(({ advisory }) => [advisory.id, advisory]))
    return {
      library: libraryOf(worst.component),
      isProbable: worst.isProbable,
      severity: worst.advisory.severity,
      advisories: [...advisoriesById.values()],
      upgrades,
      findings,
    }
  })
}

export function FindingsCard({ title, artifact, checked, status, remark, onChange }: Props) {
  const mayDismiss = useSession().may('administer')
  const { components, doubts } = checked
  const dismissed = allFindings(checked).filter(({ dismissal }) => dismissal !== undefined)
  const advisoriesColumn: Column<LibraryFindings> = {
    title: 'Advisories',
    sortBy: ({ advisories }) => advisories.length,
    cell: ({ advisories, findings }) => (
      <Advisories
        advisories={advisories}
        actionFor={({ id }) => {
          const finding = findings.find(({ advisory }) => advisory.id === id)
          if (!mayDismiss || finding === undefined) return null
          return <DismissButton finding={finding} artifact={artifact} onChange={onChange} />
        }}
      />
    ),
  }
  const libraries = groupByLibrary(checked)
  return (
    <>
      <TableCard
        title={title}
        columns={[...LIBRARY_COLUMNS, advisoriesColumn, WHERE_COLUMN]}
        rows={libraries}
        keyOf={({ library, isProbable }) => `${library} ${isProbable}`}
      />
      <div>
        {libraries.length === 0 && (
          <p class="verdict anywhere">
            No open findings in {showCount(components, 'known component')} of {artifact}.
          </p>
        )}
        <CheckCaveats
          status={status}
          doubts={doubts.map((doubt) => `Not checked: ${doubt}.`)}
          remark={remark}
        />
      </div>
      {dismissed.length > 0 && (
        <Card title="Dismissed">
          <Table
            label={`Dismissed: ${title}`}
            columns={[...FINDING_COLUMNS, DISMISSAL_COLUMN]}
            rows={dismissed}
            keyOf={keyOfFinding}
            isStacked
          />
        </Card>
      )}
    </>
  )
}

type NoticeProps = {
  readonly checked: AdvisoryCheck | undefined
  readonly href: string
}

/**
 * Shows a warning on an overview page if there are open findings of high severity or worse, or if
 * some contents could not be read.
 */
export function FindingsNotice({ checked, href }: NoticeProps) {
  if (checked === undefined) return null
  const severe = openFindings(checked).filter((finding) =>
    isAtLeast(finding.advisory.severity, 'high'),
  )
  const hasUnreadContents = checked.worstGap === 'aborted' || checked.worstGap === 'unread'
  if (severe.length === 0 && !hasUnreadContents) return null
  const libraries = showCount(new Set(severe.map(libraryKeyOf)).size, 'library', 'libraries')
  return (
    <Notice tone="warning">
      <p>
        {severe.length > 0 &&
          `This version has ${showCount(severe.length, 'finding')} of high severity or worse, in ${libraries}. `}
        {hasUnreadContents && 'Some contents could not be read and were not checked. '}
        <Link href={href}>Show the findings</Link>
      </p>
    </Notice>
  )
}

const WHERE_COLUMN: Column<LibraryFindings> = {
  title: 'Where',
  cell: ({ findings }) => (
    <span class="small">
      <DottedName name={[...new Set(findings.map(({ where }) => where))].join('; ')} />
    </span>
  ),
}

const DISMISSAL_COLUMN: Column<LocatedFinding> = {
  title: 'Reason',
  cell: ({ dismissal }) =>
    dismissal && (
      <div class="anywhere">
        {dismissal.reason}
        <div class="faint small">
          by {dismissal.by}, until {showDateTime(dismissal.untilMs)}
        </div>
      </div>
    ),
}

const JUSTIFICATION_OPTIONS = [
  { value: '', label: 'Affected, and the risk is accepted' },
  ...JUSTIFICATIONS.map((value) => ({
    value,
    label: `Not affected: ${value.replaceAll('_', ' ')}`,
  })),
]

type DismissProps = Pick<Props, 'artifact' | 'onChange'> & { readonly finding: LocatedFinding }

function DismissButton({ finding, artifact, onChange }: DismissProps) {
  const advisory = commonName(finding.advisory)
  const dismiss = ({ text }: FormValues) =>
    callRepository<typeof dismissFinding>('dismiss', {
      advisory,
      artifact: text('artifact'),
      reason: text('reason'),
      until: text('until'),
      justification: JUSTIFICATIONS.find((value) => value === text('justification')),
    }).then(({ warnings }) => {
      announceWarnings(warnings)
      onChange()
    })
  const allVersions = artifact.split(':', 2).join(':')
  const scopes = [artifact, { value: allVersions, label: `All versions of ${allVersions}` }]
  return (
    <DialogButton
      text="Dismiss"
      kind="quiet"
      label={`Dismiss ${advisory} in ${finding.component}`}
      title={`Dismiss ${advisory}`}
      submit="Dismiss"
      onSubmit={dismiss}
    >
      <Select name="artifact" label="For" options={scopes} />
      <Select name="justification" label="Statement" options={JUSTIFICATION_OPTIONS} />
      <Field
        name="reason"
        label="Reason"
        required
        maxLength={500}
        hint="Recorded in the audit log."
      />
      <Field
        name="until"
        label="Until"
        required
        defaultValue="90d"
        hint="A duration such as 90d, or a date as YYYY-MM-DD."
      />
    </DialogButton>
  )
}
