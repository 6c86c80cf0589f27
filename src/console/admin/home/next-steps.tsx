import { showCount } from '../../../base/text.ts'
import { type NamedFinding, runChecklist } from '../../../safeguards/doctor/checklist.ts'
import type { Facts } from '../../../safeguards/doctor/facts.ts'
import { supportBundle } from '../../../safeguards/doctor/support-bundle.ts'
import { useLoad } from '../../api/use-load.ts'
import { Advice } from '../../components/advice.tsx'
import { Button } from '../../components/button.tsx'
import { saveFile } from '../../components/download-link.tsx'
import { Badge, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { toast } from '../../components/toast.tsx'
import { loadFacts } from './facts.ts'
import { FirstSteps } from './first-steps.tsx'

type ChangeProps = { readonly onChange: () => void }

/** What Home shows to administrators: the first steps, and the findings of `aether doctor`. */
export function NextSteps({ onChange }: ChangeProps) {
  const loading = useLoad(loadFacts, [])
  const reload = () => {
    loading.reload()
    onChange()
  }
  return (
    <Loaded from={loading}>
      {(facts) => (
        <>
          <FirstSteps facts={facts} onChange={reload} />
          <HealthChecks facts={facts} onChange={reload} />
        </>
      )}
    </Loaded>
  )
}

function HealthChecks({ facts, onChange }: ChangeProps & { readonly facts: Facts }) {
  const findings = runChecklist(facts)
  const {
    problem = [],
    warning = [],
    ok: passed = [],
    'not-checked': unchecked = [],
  } = Object.groupBy(findings, ({ status }) => status)
  const save = () => {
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
          <Button icon="download" onClick={save}>
            Support bundle
          </Button>
        </>
      }
    >
      {problem.length === 0 ? (
        <p>No problems found.</p>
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
