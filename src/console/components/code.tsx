/** Components that show text with a copy button. */
import { useState } from 'preact/hooks'
import { Button } from './button.tsx'
import { useScrollFocus } from './scroll-focus.ts'
import { Tabs } from './tabs.tsx'

const COPIED_INDICATOR_MS = 2_000

/** The text to copy, and a `label` that describes it, such as `SHA-1`. */
type CopyProps = { readonly text: string; readonly label: string }

export function CopyButton({ text, label }: CopyProps) {
  const [isCopied, setCopied] = useState(false)
  const copy = async () => {
    await writeClipboard(text)
    setCopied(true)
    setTimeout(() => setCopied(false), COPIED_INDICATOR_MS)
  }
  return (
    <span class="copy">
      <Button
        kind="quiet"
        icon={isCopied ? 'check' : 'copy'}
        label={`Copy ${label}`}
        onClick={copy}
      />
      <span class="unseen" aria-live="polite">
        {isCopied ? 'Copied' : ''}
      </span>
    </span>
  )
}

async function writeClipboard(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text)
  } catch {
    // `navigator.clipboard` is unavailable on pages served over plain HTTP.
    const onCopy = (event: ClipboardEvent) => {
      event.clipboardData?.setData('text/plain', text)
      event.preventDefault()
    }
    document.addEventListener('copy', onCopy, { once: true })
    document.execCommand('copy')
  }
}

export function CodeBlock({ text, label }: CopyProps) {
  const scroller = useScrollFocus<HTMLPreElement>()
  return (
    <div class="code-block">
      <pre ref={scroller}>{text}</pre>
      <CopyButton text={text} label={label} />
    </div>
  )
}

export type Snippet = CopyProps & { readonly note?: string }

type SnippetsProps = { readonly label: string; readonly snippets: readonly Snippet[] }

/**
 * Shows snippets in tabs. The selected tab is remembered under `label`, since users rarely switch
 * build tools.
 */
export function Snippets({ label, snippets }: SnippetsProps) {
  const key = `aether-tab:${label}`
  const [selectedLabel, setSelectedLabel] = useState(() => localStorage.getItem(key))
  const selected = snippets.find((snippet) => snippet.label === selectedLabel) ?? snippets[0]
  if (selected === undefined) return null
  const choose = (tab: string) => {
    localStorage.setItem(key, tab)
    setSelectedLabel(tab)
  }
  return (
    <Tabs
      label={label}
      tabs={snippets.map((snippet) => snippet.label)}
      selected={selected.label}
      onSelect={choose}
    >
      {selected.note && <p class="faint small">{selected.note}</p>}
      <CodeBlock text={selected.text} label={selected.label} />
    </Tabs>
  )
}
