export type { PlacedProcess, Placement } from 'aether/slice'

/** Most holders in a placement row. More copies would not protect against any realistic failure. */
export const HOLDERS_MAX = 5
