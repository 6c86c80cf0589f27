import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Button, type ButtonProps } from './button.tsx'
import { Form, type FormProps, type FormValues } from './form.tsx'

type DialogProps = {
  readonly title: string
  readonly isWide?: boolean | undefined
  /** Without it, only a button among the children can close the dialog. */
  readonly onClose?: () => void
  readonly children: ComponentChildren
}

/** A modal dialog, open for as long as it is rendered. Escape calls `onClose`. */
export function Dialog({ title, isWide, onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const titleId = useId()
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    element?.querySelector<HTMLElement>('input, select, textarea')?.focus()
    // Closing gives the focus back to where it was; removing the element does not.
    return () => element?.close()
  }, [])
  // Browsers let a page cancel only the first Escape.
  const reopen = () => dialog.current?.isConnected && dialog.current.showModal()
  return (
    <dialog
      ref={dialog}
      class={isWide ? 'wide' : ''}
      aria-labelledby={titleId}
      onCancel={(event) => onClose ?? event.preventDefault()}
      onClose={onClose ?? reopen}
    >
      <div class="card-head">
        <h2 id={titleId}>{title}</h2>
        {onClose && <Button kind="quiet" icon="close" label="Close" onClick={onClose} />}
      </div>
      {children}
    </dialog>
  )
}

type DialogButtonProps = Omit<FormProps, 'onCancel' | 'isDisabled'> &
  Pick<DialogProps, 'title' | 'isWide'> &
  Pick<ButtonProps, 'kind' | 'icon' | 'label' | 'disabled'> & {
    /** The text of the button that opens the dialog. */
    readonly text: string
  }

/** A button that opens a form, or asks for a confirmation. Success closes the dialog. */
export function DialogButton(props: DialogButtonProps) {
  const { text, kind, icon, label, disabled, title, isWide, submit, isDangerous } = props
  const [isOpen, setOpen] = useState(false)
  const close = () => setOpen(false)
  const submitAndClose = async (values: FormValues) => {
    await props.onSubmit(values)
    close()
  }
  return (
    <>
      <Button
        kind={kind}
        isDestructive={isDangerous}
        icon={icon}
        label={label}
        disabled={disabled}
        onClick={() => setOpen(true)}
      >
        {text}
      </Button>
      {isOpen && (
        <Dialog title={title} isWide={isWide} onClose={close}>
          <Form
            submit={submit}
            isDangerous={isDangerous}
            review={props.review}
            onSubmit={submitAndClose}
            onCancel={close}
          >
            {props.children}
          </Form>
        </Dialog>
      )}
    </>
  )
}
