import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { Dialog } from '../../components/dialog.tsx'

type SecretProps = {
  readonly title: string
  readonly secret: string
  readonly onClose: () => void
  /** What the secret is for. */
  readonly children?: ComponentChildren
  /** Below the secret. */
  readonly instructions?: ComponentChildren
}

/** Shows a secret that cannot be shown again. Only Done closes it, and a reload prompts first. */
export function SecretDialog({ title, secret, onClose, children, instructions }: SecretProps) {
  useEffect(() => {
    const promptFirst = (event: Event) => event.preventDefault()
    addEventListener('beforeunload', promptFirst)
    return () => removeEventListener('beforeunload', promptFirst)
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
