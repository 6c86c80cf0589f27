/** Which processes of a service own what, as committed. A key belongs to a row by its hash. */
export type Placement = {
  /** Grows with every change. An epoch and a row name one owner for good. */
  readonly epoch: number
  readonly members: readonly PlacedProcess[]
  /** Each row has a letter for each holder, the owner first: its index in `members`, in base 36. */
  readonly rows: readonly string[]
  /** The rows after the rebalance that is under way. They take over when all have settled. */
  readonly target?: readonly string[] | undefined
  /** The features that all members have reported. */
  readonly features?: readonly string[] | undefined
}

/** Another `boot` is another process, without what the one before had in memory. */
export type PlacedProcess = { readonly node: string; readonly boot: string }

/** The length of a row, if there are so many members. More copies protect from nothing real. */
export const HOLDERS_MAX = 5
