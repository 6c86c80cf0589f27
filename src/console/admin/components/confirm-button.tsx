import type { ComponentChildren } from 'preact'
import type { ButtonProps } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'

type ConfirmProps = {
  /** The verb on both buttons: `Revoke`. */
  readonly verb: string
  /** What it is done to: `token ci`. */
  readonly subject: string
  readonly kind?: ButtonProps['kind']
  readonly onConfirm: () => Promise<unknown>
  /** The consequences. */
  readonly children: ComponentChildren
}

/** A destructive action, which asks first. */
export function ConfirmButton({
  verb,
  subject,
  kind = 'quiet',
  onConfirm,
  children,
}: ConfirmProps) {
  return (
    <DialogButton
      text={verb}
      kind={kind}
      label={`${verb} ${subject}`}
      title={`${verb} ${subject}?`}
      submit={verb}
      isDangerous
      onSubmit={onConfirm}
    >
      <p>{children}</p>
    </DialogButton>
  )
}
