/**
 * Recognizes errors of Aether 0.6.0 and older by their wording, since they carry no kind. Released
 * wording cannot change, so these patterns never follow a reworded message. No other file may match
 * the text of our own messages. Call these functions only if the structured field is missing.
 */

type ReleasedProblem = { readonly title?: string | undefined; readonly detail?: string | undefined }

/** Returns the kind of a problem document, if it is a kind that callers handle. */
export function releasedProblemKind({
  title = '',
  detail = '',
}: ReleasedProblem): string | undefined {
  if (title.startsWith('Disk full')) return 'no-space'
  if (title.startsWith('Quota exceeded')) return 'quota'
  if (title.startsWith('Blocked') || detail.startsWith('Blocked: ')) return 'blocked'
  if (title.startsWith('Forbidden') && /\btoken\b/.test(detail)) return 'forbidden'
  return undefined
}

/** Reports whether the node denied a request because of its token. */
export function isReleasedTokenDenial(detail: string): boolean {
  return detail.startsWith("The token '")
}

/** Returns the kind of an error in the settings of a service. */
export function releasedIssueKind(message: string): 'unknown-key' | undefined {
  return message.startsWith('unknown key') ? 'unknown-key' : undefined
}

/** Returns the kind of a stored autoscaler decision that left the instance count unchanged. */
export function releasedScalingKind(reason: string): 'lack-of-memory' | 'unreported' | undefined {
  if (reason.startsWith('no service reports')) return 'unreported'
  return reason.includes('the nodes lack memory') ? 'lack-of-memory' : undefined
}

/** Reports whether a cache node's error reply means that it does not have the command. */
export function isReleasedUnknownCommand(message: string): boolean {
  return message.includes('unknown command')
}

/** Reports whether `aether start` failed because it has no `--check`, as in 0.4.0 and older. */
export function isReleasedUnknownCheckOption(stderr: string): boolean {
  return stderr.includes("unknown option '--check'")
}
