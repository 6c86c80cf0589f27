import { useState } from 'preact/hooks'
import type { JoinedWarnings } from '../../api-types/grants.ts'
import { Advice } from './advice.tsx'
import { Button } from './button.tsx'
import { Notice } from './feedback.tsx'
import type { Warnings } from './form.tsx'

/** Shows warnings from the node or the safeguards. Renders nothing if there are none. */
export function WarningList({ warnings = [] }: { readonly warnings: Warnings | undefined }) {
  const texts = warnings.filter((warning) => warning !== undefined)
  if (texts.length === 0) return null
  return (
    <Notice tone="warning">
      {texts.map((text) => (
        <Advice key={text} text={text} />
      ))}
    </Notice>
  )
}

/** Returns the separate warnings of a response, so that each gets its own line and button. */
export function warningsOf({ warningParts = [] }: JoinedWarnings): Warnings {
  return warningParts.map(({ text }) => text)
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
      <Button
        kind="quiet"
        icon="close"
        label="Close the warnings"
        onClick={() => announceWarnings([])}
      />
    </div>
  )
}
