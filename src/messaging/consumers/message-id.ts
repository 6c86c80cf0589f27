/**
 * Converts a message id to a log position. Subscriptions store these ids in their progress and
 * receipts. An id is the log offset, or a negative number for a redriven dead letter.
 */
export function positionOf(id: number): { readonly log: 'log' | 'dead'; readonly offset: number } {
  return id < 0 ? { log: 'dead', offset: -1 - id } : { log: 'log', offset: id }
}

/** Returns the message id of the dead letter at this offset. */
export function redrivenId(offset: number): number {
  return -1 - offset
}
