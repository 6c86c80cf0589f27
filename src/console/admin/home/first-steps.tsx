import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { getUsage } from '../../../api-types/lifecycle.ts'
import type { signInMethod } from '../../../api-types/users.ts'
import type { Facts } from '../../../safeguards/doctor/facts.ts'
import { call, callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { RequireSignInButton } from '../../components/advice.tsx'
import { Button } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Badge } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { BuildSetup } from '../../developer/build-setup.tsx'
import { CONSOLE_PATH } from '../../location.ts'
import { AddRepositoryButton } from '../repositories/repository-forms.tsx'

type StepsProps = { readonly facts: Facts; readonly onChange: () => void }

/** Not every server needs every step. */
const HIDDEN_KEY = `aether-first-steps-hidden:${CONSOLE_PATH}`

/** The setup of a new server. The card disappears when all steps are done. */
export function FirstSteps({ facts, onChange }: StepsProps) {
  const [isHidden, setHidden] = useState(() => localStorage.getItem(HIDDEN_KEY) !== null)
  const { value: use } = useLoad(loadUse, [facts.nowMs], { keepsPrevious: true })
  const { upstreams, diagnostics, backup } = facts
  if (isHidden || use === undefined || !upstreams.ok || !diagnostics.ok || !backup.ok) return null
  const steps = [
    {
      title: 'Add a proxy',
      purpose: 'Builds get Maven Central and other repositories through this server.',
      isDone: upstreams.value.remotes.length > 0,
      action: <AddRepositoryButton text="Add proxy" kind="plain" />,
    },
    {
      title: 'Connect a build',
      purpose: 'Point Maven, Gradle or sbt at this server, and run one build.',
      isDone: use.hasDownloads || upstreams.value.remotes.some(({ stored }) => stored.files > 0),
      action: <BuildSettingsButton />,
    },
    {
      title: 'Add users',
      purpose: 'Invite your team, and grant their groups the permissions they need.',
      isDone: use.hasUsers,
      action: (
        <Link class="button" href="/access/users">
          Add users
        </Link>
      ),
    },
    {
      title: 'Require sign-in',
      purpose: 'Until sign-in is required, anyone who reaches this server can deploy and delete.',
      isDone: diagnostics.value.nodes.every(({ anonymous }) => anonymous !== 'all'),
      action: <RequireSignInButton onDone={onChange} />,
    },
    {
      title: 'Set up backups',
      purpose: 'Back up your data to another disk or a bucket.',
      isDone: backup.value.lastMs !== undefined,
      action: (
        <Link class="button" href="/backups">
          Set up backups
        </Link>
      ),
    },
  ]
  if (steps.every(({ isDone }) => isDone)) return null
  const hide = () => {
    localStorage.setItem(HIDDEN_KEY, 'true')
    setHidden(true)
  }
  return (
    <Card
      title="First steps"
      actions={
        <Button kind="quiet" onClick={hide}>
          Hide
        </Button>
      }
    >
      <ol class="tasks" aria-label="First steps">
        {steps.map(({ title, purpose, isDone, action }) => (
          <li key={title}>
            <div>
              <strong>{title}.</strong> <span class="faint">{purpose}</span>
            </div>
            {isDone ? <Badge tone="good">done</Badge> : action}
          </li>
        ))}
      </ol>
    </Card>
  )
}

async function loadUse(signal: AbortSignal) {
  const [signIn, usage] = await Promise.all([
    call<typeof signInMethod>('GET', '/sign-in', { signal }),
    callRepository<typeof getUsage>('usage', {}, signal),
  ])
  return {
    hasUsers: signIn.method !== 'none' || signIn.hasLocalUsers === true,
    hasDownloads: usage.entries.some(({ repository }) => repository !== 'infra'),
  }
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
