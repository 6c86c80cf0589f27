/**
 * The id of a message in a subscription, as its progress and its receipts store it: the offset in
 * the log, or a negative number for a dead letter that is redriven.
 */
export function positionOf(id: number): { readonly log: 'log' | 'dead'; readonly offset: number } {
  return id < 0 ? { log: 'dead', offset: -1 - id } : { log: 'log', offset: id }
}

/** The id of the dead letter at this offset. */
export function redrivenId(offset: number): number {
  return -1 - offset
}
