import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import { Icon } from './icon.tsx'
import { splitRemedy } from './remedy.ts'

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
        <Note key={note} note={note} />
      ))}
    </details>
  )
}

/** Renders a note. It may quote names from a jar, so unlike `Advice` it never offers an action. */
function Note({ note }: { readonly note: string }) {
  const { text, remedy } = splitRemedy(note)
  if (remedy?.kind !== 'page') return <p>{note}</p>
  return (
    <p>
      {text} <Link href={remedy.href}>{remedy.label}</Link>
    </p>
  )
}
