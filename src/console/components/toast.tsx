import { useEffect, useState } from 'preact/hooks'

const SHOWN_MS = 5_000
/** A long message stays for as long as it takes to read. */
const CHARACTER_MS = 80

let show = (_message: { readonly text: string }) => {}

/** Confirms for a moment that something was done. Failures belong beside what has failed. */
export function toast(text: string): void {
  show({ text })
}

/** The place of the latest message, once in the document. */
export function Toasts() {
  const [message, setMessage] = useState<{ readonly text: string }>()
  useEffect(() => {
    show = setMessage
    const shownMs = Math.max(SHOWN_MS, (message?.text.length ?? 0) * CHARACTER_MS)
    const timer = setTimeout(() => setMessage(undefined), shownMs)
    return () => clearTimeout(timer)
  }, [message])
  return (
    <div class="toasts" aria-live="polite">
      {message && <p>{message.text}</p>}
    </div>
  )
}
