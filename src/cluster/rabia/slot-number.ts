/** The place of a decision in the log, from 1. */
export type SlotNumber = number
