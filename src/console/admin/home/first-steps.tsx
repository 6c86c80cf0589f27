import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { Button, PageButton } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Card } from '../../components/page.tsx'
import { BuildSetup } from '../../developer/build-setup.tsx'
import { AddRepositoryButton } from '../repositories/repository-forms.tsx'
import { SnapshotPresetButton } from './snapshot-preset.tsx'
import { type Overview, SNAPSHOTS, type Step, setStepsHidden } from './steps.ts'

type StepView = {
  readonly step: Step
  readonly title: string
  readonly purpose: string
  readonly action: (onChange: () => void) => ComponentChildren
}

const VIEWS: readonly StepView[] = [
  {
    step: 'proxy',
    title: 'Add a proxy',
    purpose: 'Builds get Maven Central and other repositories through this server.',
    action: () => <AddRepositoryButton text="Add proxy" kind="plain" isFirstProxy />,
  },
  {
    step: 'users',
    title: 'Add users',
    purpose: 'Invite your team, and grant their groups the permissions they need.',
    action: () => <PageButton href="/access/users" text="Add users" />,
  },
  {
    step: 'grants',
    title: 'Grant permissions',
    purpose: "No grant lets your users read or deploy the team's artifacts yet.",
    action: () => <PageButton href="/access/grants" text="Open Grants" />,
  },
  {
    step: 'build',
    title: 'Connect a build',
    purpose: 'Point Maven, Gradle or sbt at this server, and run one build.',
    action: () => <BuildSettingsButton />,
  },
  {
    step: 'cleanup',
    title: 'Clean up old SNAPSHOTs',
    purpose: 'Without cleanup rules, every SNAPSHOT build is kept until the disk is full.',
    action: (onChange) => <SnapshotPresetButton repository={SNAPSHOTS} onDone={onChange} />,
  },
  {
    step: 'backups',
    title: 'Set up backups',
    purpose: 'There is no backup yet. One command schedules backups to another disk or a bucket.',
    action: () => <PageButton href="/backups" text="Set up backups" />,
  },
]

type StepsProps = Overview & { readonly onChange: () => void }

/** Shows the setup steps that are still open. */
export function FirstSteps({ steps, hasHiddenSteps, onChange }: StepsProps) {
  const views = VIEWS.filter(({ step }) => steps[step] === 'open')
  const toggle = () => {
    setStepsHidden(!hasHiddenSteps)
    onChange()
  }
  if (hasHiddenSteps) {
    return (
      <div>
        <Button kind="quiet" onClick={toggle}>
          Show the open setup steps
        </Button>
      </div>
    )
  }
  if (views.length === 0) return null
  return (
    <Card
      title="First steps"
      actions={
        <Button kind="quiet" onClick={toggle}>
          Hide
        </Button>
      }
    >
      <ol class="tasks" aria-label="First steps">
        {views.map(({ step, title, purpose, action }) => (
          <li key={step}>
            <div>
              <strong>{title}.</strong> <span class="faint">{purpose}</span>
            </div>
            {action(onChange)}
          </li>
        ))}
      </ol>
    </Card>
  )
}

function BuildSettingsButton() {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button onClick={() => setOpen(true)}>Show settings</Button>
      {isOpen && (
        <Dialog title="Connect a build" isWide onClose={() => setOpen(false)}>
          <p>
            Do not give builds an administrator's token.{' '}
            <Link href="/access/tokens">Create a separate build token.</Link>
          </p>
          <BuildSetup />
        </Dialog>
      )}
    </>
  )
}
