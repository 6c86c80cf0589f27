import { Link } from 'wouter-preact'
import { shownState } from '../../../api-types/upstream-state.ts'
import { showCount } from '../../../base/text.ts'
import { NO_BACKUP } from '../../../safeguards/doctor/backup-checks.ts'
import { type NamedFinding, runChecklist } from '../../../safeguards/doctor/checklist.ts'
import { supportBundle } from '../../../safeguards/doctor/support-bundle.ts'
import { Advice } from '../../components/advice.tsx'
import { Button } from '../../components/button.tsx'
import { saveFile } from '../../components/download-link.tsx'
import { Badge, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'
import type { Overview, Steps } from './steps.ts'

type ChangeProps = { readonly onChange: () => void }

/** Shows the findings of `aether doctor`, except findings that duplicate an open setup step. */
export function HealthChecks({ facts, steps, onChange }: ChangeProps & Overview) {
  const findings = runChecklist(facts)
  const shown = findings.filter((finding) => !duplicatesOpenStep(finding, steps))
  const {
    problem = [],
    warning = [],
    ok: passed = [],
    'not-checked': unchecked = [],
  } = Object.groupBy(shown, ({ status }) => status)
  // `doctor` only warns of these, and warnings are folded.
  const failing = (facts.upstreams.ok ? facts.upstreams.value.remotes : []).filter((upstream) =>
    ['failing', 'blocked'].includes(shownState(upstream)),
  )
  const saveSupportBundle = () => {
    const { name, text } = supportBundle(facts, findings)
    saveFile(new Blob([text]), name)
    toast('The file contains no secrets, but includes host, user and repository names.')
  }
  return (
    <Card
      title="Health checks"
      actions={
        <>
          <Button onClick={onChange}>Check again</Button>
          <Button icon="download" onClick={saveSupportBundle}>
            Support bundle
          </Button>
        </>
      }
    >
      {failing.map(({ name }) => (
        <Notice key={name} tone="warning">
          The upstream of <Link href={href`/repositories/${name}`}>{name}</Link> is failing.
        </Notice>
      ))}
      {problem.length === 0 ? (
        <p>
          No {failing.length > 0 && 'other '}problems found
          {shown.length < findings.length && ' besides the open first steps'}.
        </p>
      ) : (
        <FindingList findings={problem} onChange={onChange} />
      )}
      <details class="fold">
        <summary>
          {showCount(warning.length, 'warning')}, {unchecked.length} not checked, {passed.length}{' '}
          passed
        </summary>
        <FindingList findings={[...warning, ...unchecked, ...passed]} onChange={onChange} />
      </details>
    </Card>
  )
}

function duplicatesOpenStep({ summary }: NamedFinding, steps: Steps): boolean {
  return summary === NO_BACKUP.summary && steps.backups === 'open'
}

const TONES = { problem: 'bad', warning: 'warning', 'not-checked': 'neutral', ok: 'good' } as const

function FindingList({
  findings,
  onChange,
}: ChangeProps & { readonly findings: readonly NamedFinding[] }) {
  return (
    <ul class="tasks">
      {findings.map(({ check, status, summary, next }) => (
        <li key={check + summary}>
          <div>
            <Badge tone={TONES[status]}>{status.replace('-', ' ')}</Badge>{' '}
            <strong>{check.replaceAll('-', ' ')}:</strong> {summary}
          </div>
          {next && <Advice text={next} onDone={onChange} />}
        </li>
      ))}
    </ul>
  )
}
