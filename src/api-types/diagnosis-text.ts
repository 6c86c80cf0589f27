/** The sentences about failed builds that both the server and its clients write. */
import { formatUtcMinute } from '../base/timestamp.ts'
import type { Deletion, DiagnosedRequest, Reason } from './diagnosis.ts'

/** Maximum deletions shown for a range or a path. The latest are the likely cause. */
export const DELETIONS_SHOWN_MAX = 3

const REFRESHING = {
  Maven: 'Run Maven with -U, because it caches failed lookups.',
  Gradle: 'Run Gradle with --refresh-dependencies.',
  sbt: 'Run sbt update.',
}

export function retryAdvice(tool: DiagnosedRequest['tool']): string {
  return tool ? REFRESHING[tool] : 'Run the build again, Maven with -U.'
}

/** Quotes the answer to a failed request, unless that is only "not found". */
export function describeAnswer({ status, quote }: Pick<DiagnosedRequest, 'status' | 'quote'>) {
  if (status === undefined || status === 404) return undefined
  return `The server answered ${status}${quote ? `: “${quote}”` : ''}.`
}

export function deletionReason(deletion: Deletion): Reason {
  const { name, cause, by, deletedMs } = deletion
  const who = cause === 'clean-up' ? 'A cleanup' : by
  return { kind: 'deleted', deletion, text: `${who} deleted ${name} on ${showUtc(deletedMs)}.` }
}

export function showUtc(timeMs: number): string {
  return `${formatUtcMinute(timeMs)} UTC`
}
