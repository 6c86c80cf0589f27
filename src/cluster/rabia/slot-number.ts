/** The position of a decision in the log, starting at 1. */
export type SlotNumber = number
