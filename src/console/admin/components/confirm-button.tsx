import type { ComponentChildren } from 'preact'
import type { ButtonProps } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import type { FormProps } from '../../components/form.tsx'

type ConfirmProps = {
  /** The verb on both buttons: `Revoke`. */
  readonly verb: string
  /** What it is done to: `token ci`. */
  readonly subject: string
  readonly kind?: ButtonProps['kind']
  readonly review?: FormProps['review']
  readonly onConfirm: () => Promise<unknown>
  /** The consequences. */
  readonly children: ComponentChildren
}

/** A destructive action, which asks first. */
export function ConfirmButton({
  verb,
  subject,
  kind = 'quiet',
  review,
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
      review={review}
      onSubmit={onConfirm}
    >
      <p>{children}</p>
    </DialogButton>
  )
}
