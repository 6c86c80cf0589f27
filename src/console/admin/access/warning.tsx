import { Notice } from '../../components/feedback.tsx'

/** A warning of the node, which is a clause; nothing without one. */
export function Warning({ text }: { readonly text: string | undefined }) {
  if (text === undefined) return null
  return (
    <Notice tone="warning">
      <p class="breakable">
        <strong>Warning:</strong> {text}
      </p>
    </Notice>
  )
}
