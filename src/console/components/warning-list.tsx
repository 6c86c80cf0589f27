import { useState } from 'preact/hooks'
import { Advice } from './advice.tsx'
import { Button } from './button.tsx'
import { Notice } from './feedback.tsx'
import type { Warnings } from './form.tsx'

/** Shows warnings from the node or the safeguards. Renders nothing if there are none. */
export function WarningList({ warnings = [] }: { readonly warnings: Warnings | undefined }) {
  // The node joins several warnings with "Also, ", so split them again.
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

/** The announced warnings. They are module state, since signing in remounts the layout. */
let announced: readonly string[] = []
let onAnnounced = (_warnings: readonly string[]) => {}

/** Shows the warnings of a completed action above the page, until the user dismisses them. */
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
