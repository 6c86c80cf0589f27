import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Button, type ButtonProps } from './button.tsx'
import { Form, type FormProps, type FormValues } from './form.tsx'

type DialogProps = {
  readonly title: string
  readonly isWide?: boolean | undefined
  /**
   * Called when the user closes the dialog. If omitted, the dialog has no close button and ignores
   * Escape.
   */
  readonly onClose?: () => void
  readonly children: ComponentChildren
}

/** Renders a modal dialog, which stays open while it is mounted. Escape calls `onClose`. */
export function Dialog({ title, isWide, onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const titleId = useId()
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    element?.querySelector<HTMLElement>('input, select, textarea')?.focus()
    // `close()` restores the previous focus, whereas just removing the element does not.
    return () => element?.close()
  }, [])
  // Browsers let a page cancel only the first Escape, so reopen the dialog after a later one.
  const reopen = () => {
    if (dialog.current?.isConnected) dialog.current.showModal()
  }
  return (
    <dialog
      ref={dialog}
      class={isWide ? 'wide' : ''}
      aria-labelledby={titleId}
      onCancel={(event) => {
        if (onClose === undefined) event.preventDefault()
      }}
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

export type DialogButtonProps = Omit<FormProps, 'onCancel'> &
  Pick<DialogProps, 'title' | 'isWide'> &
  Pick<ButtonProps, 'kind' | 'icon' | 'label' | 'disabled'> & {
    /** The text of the button that opens the dialog. */
    readonly text: string
    readonly onOpen?: () => void
    readonly startsOpen?: boolean
  }

/** Renders a button that opens a form or confirmation dialog. The dialog closes on success. */
export function DialogButton(props: DialogButtonProps) {
  const { text, kind, icon, label, disabled, title, isWide, submit, isDangerous } = props
  const [isOpen, setOpen] = useState(props.startsOpen === true)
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
        onClick={() => {
          props.onOpen?.()
          setOpen(true)
        }}
      >
        {text}
      </Button>
      {isOpen && (
        <Dialog title={title} isWide={isWide} onClose={close}>
          <Form
            submit={submit}
            isDangerous={isDangerous}
            isDisabled={props.isDisabled ?? false}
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
