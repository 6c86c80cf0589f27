import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { Dialog } from '../../components/dialog.tsx'

type SecretProps = {
  readonly title: string
  readonly secret: string
  readonly onClose: () => void
  /** Explanation of the secret's purpose, shown above the secret. */
  readonly children?: ComponentChildren
  /** Usage instructions, shown below the secret. */
  readonly instructions?: ComponentChildren
}

/**
 * Shows a secret that cannot be retrieved again. The dialog has a Done button and ignores Escape.
 * Closing or reloading the browser tab prompts for confirmation.
 */
export function SecretDialog({ title, secret, onClose, children, instructions }: SecretProps) {
  useEffect(() => {
    const confirmUnload = (event: Event) => event.preventDefault()
    addEventListener('beforeunload', confirmUnload)
    return () => removeEventListener('beforeunload', confirmUnload)
  }, [])
  return (
    <Dialog title={title} isWide>
      {children}
      <p>Copy it now. It is not shown again.</p>
      <CodeBlock text={secret} label="the secret" />
      {instructions}
      <div class="form-actions">
        <Button kind="primary" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  )
}
