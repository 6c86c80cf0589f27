/** The position of a decision in the log, starting at 1. Slot 0 stands for the genesis state. */
export type SlotNumber = number
