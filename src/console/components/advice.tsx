import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { addGrant, Grant, requireTokens } from '../../api-types/grants.ts'
import { describePermission } from '../../slice/principal.ts'
import { call } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { DialogButton } from './dialog.tsx'
import { Badge } from './feedback.tsx'
import { splitCommands, splitRemedy } from './remedy.ts'

type AdviceProps = { readonly text: string; readonly onDone?: (() => void) | undefined }

/**
 * Shows advice from the node or a safeguard. If the advice ends with a CLI command that the user
 * can also perform in the console, a button replaces the command.
 */
export function Advice({ text: message, onDone }: AdviceProps) {
  const isAdministrator = useSession().may('administer')
  const { text, remedy } = splitRemedy(message)
  if (remedy === undefined || !isAdministrator) {
    return (
      <div class="advice">
        <WithCommands text={message} />
      </div>
    )
  }
  return (
    <div class="advice">
      {text && <span>{text}</span>}
      {remedy.kind === 'page' && (
        <Link class="button" href={remedy.href}>
          {remedy.label}
        </Link>
      )}
      {remedy.kind === 'grant' && <GrantButton grant={remedy.grant} />}
      {remedy.kind === 'require-tokens' && <RequireSignInButton onDone={onDone} />}
    </div>
  )
}

function WithCommands({ text }: Pick<AdviceProps, 'text'>) {
  const parts = splitCommands(text)
  const content = parts.map((part, index) => {
    const isCommand = index % 2 === 1
    return isCommand ? <code key={index}>{part}</code> : part
  })
  return <span>{content}</span>
}

function GrantButton({ grant }: { readonly grant: Grant }) {
  const [isDone, setDone] = useState(false)
  const add = () =>
    call<typeof addGrant>('POST', '/grants', { body: grant }).then(() => setDone(true))
  if (isDone) return <Badge tone="good">granted</Badge>
  return (
    <DialogButton
      text="Grant read access"
      title={`Let ${grant.subject} ${describePermission(grant)}?`}
      submit="Grant"
      onSubmit={add}
    />
  )
}

function RequireSignInButton({ onDone }: Pick<AdviceProps, 'onDone'>) {
  const [isDone, setDone] = useState(false)
  const submit = async () => {
    await call<typeof requireTokens>('PUT', '/access/tokens-required', {
      body: { isRequired: true },
    })
    setDone(true)
    onDone?.()
  }
  if (isDone) return <Badge tone="good">sign-in is now required</Badge>
  return (
    <DialogButton
      text="Require sign-in"
      title="Require sign-in?"
      submit="Require sign-in"
      onSubmit={submit}
    >
      <p>
        Builds and scripts will need a token, even on the server's own machine, except for actions
        that you have granted to anonymous users. After this change, copy the build settings again.
        The new settings include credentials.
      </p>
    </DialogButton>
  )
}
