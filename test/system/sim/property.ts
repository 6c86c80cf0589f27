/** A property that the cluster does not have. */
export class PropertyViolation extends Error {
  override readonly name = 'PropertyViolation'
  readonly property: Property

  constructor(property: Property, message: string) {
    super(`${property}: ${message}`)
    this.property = property
  }
}

/**
 * - `single-configuration`: an epoch has one membership, which begins with one slot.
 * - `voterSet`: ballots come from voters of the slot's epoch, and its decision has the votes of enough of them.
 * - `no-regress`: what a node has applied never goes back, except that a crash loses what was not durable.
 * - `compaction`: a log loses only what its node's durable snapshot covers and a quorum has applied.
 * - `single-primary`: in an epoch one node leads a partition, and nobody else acknowledges anything.
 * - `durability`: what was acknowledged is read from every node after healing.
 * - `full-strength`: once the faults end, every node says `strength: full`, with no write and no restart.
 * - `true-status`: no node says that while a member or a copy is missing.
 * - `single-founding`: no cluster is founded without a command.
 * - `no-false-proof`: a member that has kept its disk never stops by itself, and is never accused.
 * - `reported-loss`: a node whose disk was rolled back stops, and the status names it.
 * - `explained-failure`: a request that fails has a cause in the status.
 */
export type Property =
  | 'agreement'
  | 'prefix-digest'
  | 'equivocation'
  | 'log-before-send'
  | 'exactly-once'
  | 'order'
  | 'single-configuration'
  | 'voter set'
  | 'snapshot'
  | 'no-regress'
  | 'compaction'
  | 'bounded-memory'
  | 'bounded-disk'
  | 'no-refusal'
  | 'linearizability'
  | 'single-primary'
  | 'durability'
  | 'progress'
  | 'full-strength'
  | 'true-status'
  | 'single-founding'
  | 'no-false-proof'
  | 'reported-loss'
  | 'explained-failure'

export function fail(property: Property, message: string): never {
  throw new PropertyViolation(property, message)
}
