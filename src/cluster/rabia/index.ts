/**
 * A replicated log that uses weak multi-valued consensus, based on "Rabia: Simplifying
 * State-Machine Replication Through Randomization" (SOSP 2021). The paper assumes that members
 * crash permanently, that links lose no messages, and that there is one slot at a time. Aether's
 * members restart and lose connections. Algorithm 2 is unchanged, and the rules below cover the
 * differences. Source files and tests cite them by number.
 *
 * Most importantly, a member's proposal, state or vote is durable before any member counts it,
 * including the member itself. One lost ballot is enough to cause two decisions in one slot.
 * Decisions need no sync, because f + 1 durable votes imply them.
 *
 * R1   States and votes of 1, and votes of `?`, name their batch, so that a coin flip of 1 still
 *      identifies a batch after a restart.
 * R2   A node queues every batch whose body it receives. The origin's message normally delivers the
 *      body. Proposals also carry it after a forfeited slot and when they are repeated, or two
 *      nodes could keep proposing different batches forever. A batch that is known to be decided
 *      is queued only after three forfeited slots, because a member that missed the decision may
 *      keep proposing it.
 * R3   A sender counts once per round, with its first ballot. A second, different ballot is
 *      reported.
 * R4   A member repeats all its ballots until the slot is decided, and after a reconnect.
 * R5   A member that has decided a slot responds to messages about it with the decision. A member
 *      also requests it from a non-voter that is ahead, since the slot may have promoted that node.
 * R6   A member that receives a ballot for its current slot joins the slot, with an empty proposal
 *      if necessary.
 * R7   Slots are applied in order, each before the next begins.
 * R8   Epoch, slot and phase are three independent numbers.
 * R9   Members and quorums come from earlier committed slots, never from which nodes are reachable.
 * R10  The coin is one bit of a hash of the cluster name, epoch, slot and phase.
 * R11  Queues are ordered by the slot in which the origin sealed the batch, then by origin,
 *      sequence number and id. No clock is involved. After three forfeited slots in a row, the
 *      head of the queue is broadcast again.
 * R12  A request takes effect once. Each client's last sequence number and result are a bounded
 *      part of the replicated state, and are evicted at the same slot on all nodes. An unknown
 *      client may only send its first request, in a batch that is newer than all evicted sessions.
 * R13  The number of phases is unbounded.
 * R14  A read queries a quorum for the highest slot that each member has joined, and waits until
 *      that slot is applied. It queries again if the members have changed in the meantime.
 * R15  A restarted member casts no new ballot and serves no read until n − f members, including
 *      itself, have reported the last ballot that they received from it. If such a ballot is
 *      missing from its log, its disk was restored from a copy, and it stops. This detection is
 *      best effort: the members that received later ballots may be down, or may have restarted.
 * R16  The state only moves forward. A snapshot from another node is saved locally before it takes
 *      effect, and takes effect only if it is still ahead of the applied slots.
 * R17  The n proposals decide the slot immediately if every n − f of them lead to the same state:
 *      either all are equal, or no n − f of them are. A member waits for all proposals if all
 *      members joined the previous slot, until a tick has passed or another member has stopped
 *      waiting. A single member decides on its own proposal.
 * R18  Batches sealed in earlier slots are proposed together as a bundle, in the order of R11.
 *      After a forfeited slot only the head is proposed, since differing queues most likely share
 *      it. A node sends a batch that it seals before its proposal. A bundle has the stamp of its
 *      oldest part.
 */
export type * from './ballot.ts'
export * from './batch.ts'
export * from './batch-codec.ts'
export type * from './effect.ts'
export type * from './machine.ts'
export * from './message.ts'
export type { RabiaLimits, RabiaStatus } from './options.ts'
export * from './rabia.ts'
export * from './record.ts'
export type * from './session.ts'
export type * from './slot-number.ts'
export * from './snapshot.ts'
export * from './voter-set.ts'
