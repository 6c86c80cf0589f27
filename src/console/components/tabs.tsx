import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { showNumber } from '../format.ts'

type TabsProps = {
  readonly label: string
  readonly tabs: readonly string[]
  readonly selected: string
  readonly onSelect: (tab: string) => void
  /** The content of the selected tab. */
  readonly children: ComponentChildren
}

const ARROW_KEY_STEPS: Readonly<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1 }

/** Renders tabs within a page. The left and right arrow keys switch tabs. */
export function Tabs({ label, tabs, selected, onSelect, children }: TabsProps) {
  const id = useId()
  const selectedIndex = tabs.indexOf(selected)
  const move = ({ key }: KeyboardEvent) => {
    const step = ARROW_KEY_STEPS[key]
    if (step === undefined) return
    const next = (selectedIndex + step + tabs.length) % tabs.length
    onSelect(tabs[next] ?? selected)
    document.getElementById(`${id}-${next}`)?.focus()
  }
  return (
    <div class="stack tight">
      <div class="tabs" role="tablist" aria-label={label} onKeyDown={move}>
        {tabs.map((tab, index) => (
          <button
            key={tab}
            id={`${id}-${index}`}
            type="button"
            role="tab"
            aria-selected={index === selectedIndex}
            tabIndex={index === selectedIndex ? 0 : -1}
            onClick={() => onSelect(tab)}
          >
            {tab}
          </button>
        ))}
      </div>
      <div class="stack tight" role="tabpanel" aria-labelledby={`${id}-${selectedIndex}`}>
        {children}
      </div>
    </div>
  )
}

export type TabLink = {
  readonly label: string
  readonly href: string
  readonly isCurrent: boolean
  readonly count?: number | undefined
}

/** Renders tabs that are links, each to its own URL. */
export function TabLinks({
  label,
  tabs,
}: {
  readonly label: string
  readonly tabs: readonly TabLink[]
}) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ label, href, isCurrent, count }) => (
        <Link key={href} href={href} aria-current={isCurrent ? 'page' : undefined}>
          {label}
          {count !== undefined && <span class="badge neutral">{showNumber(count)}</span>}
        </Link>
      ))}
    </nav>
  )
}
