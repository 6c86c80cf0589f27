import { useState } from 'preact/hooks'
import { Advice } from './advice.tsx'
import { Button } from './button.tsx'
import { Notice } from './feedback.tsx'
import type { Warnings } from './form.tsx'

/** Shows warnings of the node or of the safeguards; nothing if there are none. */
export function WarningList({ warnings = [] }: { readonly warnings: Warnings | undefined }) {
  // The node joins the clauses of a response into one warning.
  const clauses = warnings.flatMap((warning) => warning?.split(/(?<=[.?]) Also, /) ?? [])
  if (clauses.length === 0) return null
  return (
    <Notice tone="warning">
      {clauses.map((text) => (
        <Advice key={text} text={text} />
      ))}
    </Notice>
  )
}

/** Outlives the layout, which a sign-in replaces. */
let announced: readonly string[] = []
let onAnnounced = (_warnings: readonly string[]) => {}

/** Shows the warnings of a finished action above the page, until they are closed. */
export function announceWarnings(warnings: Warnings = []): void {
  announced = warnings.filter((warning) => warning !== undefined)
  onAnnounced(announced)
  if (announced.length > 0) scrollTo(0, 0)
}

export function AnnouncedWarnings() {
  const [warnings, setWarnings] = useState(announced)
  onAnnounced = setWarnings
  if (warnings.length === 0) return null
  return (
    <div class="announced">
      <WarningList warnings={warnings} />
      <Button kind="quiet" icon="close" label="Close the warnings" onClick={announceWarnings} />
    </div>
  )
}
