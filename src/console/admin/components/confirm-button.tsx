import type { ComponentChildren } from 'preact'
import type { ButtonProps } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import type { FormProps } from '../../components/form.tsx'

type ConfirmProps = {
  /** Text of the button and of the dialog's submit button, such as `Revoke`. */
  readonly verb: string
  /** Target of the action, such as `token ci`. */
  readonly subject: string
  readonly kind?: ButtonProps['kind']
  readonly review?: FormProps['review']
  /** Disables the confirmation. The dialog then says why. */
  readonly isDisabled?: boolean
  readonly fields?: ComponentChildren
  readonly onConfirm: FormProps['onSubmit']
  /** Description of the consequences, shown in the dialog. */
  readonly children: ComponentChildren
}

/** Renders a button that prompts for confirmation before it runs a destructive action. */
export function ConfirmButton({
  verb,
  subject,
  kind = 'quiet',
  review,
  isDisabled = false,
  fields,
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
      isDisabled={isDisabled}
      onSubmit={onConfirm}
    >
      <p>{children}</p>
      {fields}
    </DialogButton>
  )
}
