/**
 * A replicated log by weak multi-valued consensus, after "Rabia: Simplifying State-Machine
 * Replication Through Randomization" (SOSP 2021). In the paper members stop for good, links lose
 * nothing, and there is one slot at a time. Ours restart and lose connections. Algorithm 2 is kept
 * as it is; these rules close the gaps. Sources and tests cite them by number.
 *
 * Above all, an own proposal, state or vote is durable before anybody counts it, this member
 * included: one forgotten ballot is enough for two decisions in one slot. Decisions need no sync,
 * since f + 1 durable votes imply them.
 *
 * R1   States and votes for 1, and votes of `?`, name their batch: after a restart a coin of 1
 *      still has a meaning.
 * R2   A node queues every batch whose body it receives. Proposals carry bodies after a forfeited
 *      slot and when they are repeated; otherwise two nodes could propose past each other for ever.
 *      Before that, the origin's own message is enough. A batch that is known to be decided is
 *      queued only after three forfeited slots: some member may not know the decision and propose
 *      it for ever.
 * R3   A sender counts once per round, with the first thing it said. A second, different one is
 *      reported.
 * R4   All own ballots of a slot are repeated while it lasts, and when a connection comes back.
 * R5   A member that has decided a slot answers messages about it with the decision.
 * R6   A member that hears of its current slot takes part, with an empty proposal if need be.
 * R7   Slots are applied in order, each before the next begins.
 * R8   Epoch, slot and phase are three numbers.
 * R9   Members and quorums are those that earlier slots committed, never those that can be seen.
 * R10  The coin is one bit of a hash over cluster, epoch, slot and phase.
 * R11  Queues are ordered by the slot in which the origin sealed the batch, then by origin, count
 *      and id; no clock takes part. After three forfeited slots in a row the head is sent around
 *      again.
 * R12  A request takes effect once: the last number and result of each client are replicated state,
 *      bounded, and forgotten at the same slot everywhere. From an unknown client only a first
 *      request counts, in a batch sealed after the last forgetting.
 * R13  Phases have no bound.
 * R14  A read asks a quorum for the highest slot each takes part in, waits until that is applied,
 *      and asks again if the members have changed meanwhile.
 * R15  A restarted member says nothing new and answers no read before n − f members, itself
 *      included, have told it what they heard from it. If that is more than its log had at the
 *      start, its disk was restored from a copy, and it stops. This is detection, not proof: those
 *      who heard more may be down or have restarted.
 * R16  The state only moves forward: a snapshot of another node is durable here before it takes
 *      effect, and takes effect only if it is ahead of what was applied meanwhile.
 * R17  All n proposals decide at once if every n − f of them lead to one state: they are equal, or
 *      no n − f of them are. A member waits for all proposals if all members took part in the slot
 *      before, until a tick has passed or another member has not waited. A single member decides by
 *      its own proposal.
 * R18  Batches sealed in earlier slots are proposed together, as a bundle, in the order of R11;
 *      after a forfeited slot only the head, which queues that differ most likely have in common. A
 *      node sends what it seals ahead of its proposal. A bundle is as old as its oldest part.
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
