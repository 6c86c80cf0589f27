export type { PlacedProcess, Placement } from 'aether/slice'

/**
 * Maximum holders in a placement row. More copies would not protect against any realistic failure.
 */
export const HOLDERS_MAX = 5
