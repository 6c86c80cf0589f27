import type { Token } from '../../../api-types/tokens.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { TokenUse } from './token-use.tsx'

type Props = { readonly token: Token; readonly onConfirm: () => Promise<unknown> }

/** Renders a button that prompts for confirmation before a token's secret is replaced. */
export function RotateButton({ token: { name, expiresMs, lastUsedMs }, onConfirm }: Props) {
  const label = `Rotate token ${name}`
  return (
    <DialogButton
      text="Rotate"
      kind="quiet"
      label={label}
      title={`${label}?`}
      submit="Rotate"
      onSubmit={onConfirm}
    >
      <p>
        The token gets a new secret, and keeps its name and permissions.{' '}
        {expiresMs !== undefined && 'Its lifetime starts again.'}
      </p>
      <p>
        The old secret stops working immediately. <TokenUse lastUsedMs={lastUsedMs} />
      </p>
    </DialogButton>
  )
}
