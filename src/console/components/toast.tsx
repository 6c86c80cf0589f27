import { useEffect, useState } from 'preact/hooks'

const DURATION_MS_MIN = 5_000
/** Reading time per character, so that long messages stay visible longer. */
const PER_CHARACTER_MS = 80

let show = (_message: { readonly text: string }) => {}

/**
 * Briefly shows a confirmation or progress. Do not use it for errors, which belong next to what
 * failed.
 */
export function toast(text: string): void {
  show({ text })
}

/** Renders the latest toast. Mount it once per document. */
export function Toasts() {
  const [message, setMessage] = useState<{ readonly text: string }>()
  useEffect(() => {
    show = setMessage
    const durationMs = Math.max(DURATION_MS_MIN, (message?.text.length ?? 0) * PER_CHARACTER_MS)
    const timer = setTimeout(() => setMessage(undefined), durationMs)
    return () => clearTimeout(timer)
  }, [message])
  return (
    <div class="toasts" aria-live="polite">
      {message && <p>{message.text}</p>}
    </div>
  )
}
