export type { PlacedProcess, Placement } from 'aether/slice'

/** The length of a row, if there are so many members. More copies protect from nothing real. */
export const HOLDERS_MAX = 5
