import type { UpstreamSummary } from '../../../api-types/repositories.ts'
import { plain } from '../../../client/plain.ts'

const PAUSES = {
  'rate-limit': 'for an hour after a rate limit',
  failure: 'because a request to the upstream failed',
  unused: 'because builds used too few of them',
}

/** Returns a line on the files that a proxy has requested ahead of builds, if there are any. */
export function guessNote({ name, guesses }: UpstreamSummary): readonly string[] {
  const { sent = 0, used = 0, pause } = guesses ?? {}
  // A failure that no guess has met is shown among the upstream's errors.
  if (sent === 0 && pause !== 'rate-limit') return []
  const paused = pause === undefined ? '' : ` Prefetching is paused ${PAUSES[pause]}.`
  return [plain(`${name}: builds used ${used} of ${sent} prefetched files.${paused}`)]
}
