import type { ComponentChildren } from 'preact'
import { Advice } from './advice.tsx'
import { Icon } from './icon.tsx'

type Props = {
  /** Says how the result is incomplete. It is always visible, with a warning sign. */
  readonly summary?: string | undefined
  /** Sentences that appear when the line is expanded. */
  readonly notes: readonly string[]
  /** Neutral text for the rest of the line, such as the source of the data. */
  readonly children?: ComponentChildren
}

/** Renders the limits of a result as one expandable line. Renders nothing without notes. */
export function Caveats({ summary, notes, children }: Props) {
  if (notes.length === 0) return null
  return (
    <details class="caveats faint small">
      <summary>
        {summary && (
          <strong>
            <Icon name="alert" /> {summary}{' '}
          </strong>
        )}
        {children}
      </summary>
      {notes.map((note) => (
        <Advice key={note} text={note} />
      ))}
    </details>
  )
}
