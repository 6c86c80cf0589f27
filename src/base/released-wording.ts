/**
 * Recognizes errors of the previous release by their wording, where no field identifies them.
 * Released wording cannot change, so these patterns never follow a reworded message.
 */

/** Reports whether the node denied a request because of its token. */
export function isReleasedTokenDenial(detail: string): boolean {
  return detail.startsWith("The token '")
}
