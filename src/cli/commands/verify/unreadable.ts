import type { Unreadable } from '../../../api-types/verify.ts'
import { plain } from '../../../client/plain.ts'

/**
 * Lists up to `linesMax` unreadable files, followed by advice. Returns no lines if all files are
 * readable.
 */
export function describeUnreadable(
  { files, others, isComplete }: Unreadable,
  linesMax = Number.POSITIVE_INFINITY,
): string[] {
  const names = [...files, ...others]
  if (names.length === 0) return []
  const shown = names.slice(0, linesMax).map((name) => `  ${plain(name)}`)
  const rest = names.length - shown.length
  return [
    `UNREADABLE because no running node has an intact copy${isComplete ? '' : ' (this list may be incomplete)'}:`,
    ...shown,
    ...(rest > 0 ? [`  and ${rest} more; run aether verify to list them`] : []),
    'Start the nodes that are down, if any. Otherwise deploy the same files again.',
  ]
}
