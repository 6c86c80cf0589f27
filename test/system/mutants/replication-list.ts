import { type Mutant, mutant } from './mutant.ts'

const PRIMARY = 'src/cluster/map/replica/primary.ts'
const READS = 'src/cluster/map/replica/reads.ts'
const REPLICA = 'src/cluster/map/replica/replica.ts'
const COPY = 'src/cluster/map/replica/copy.ts'
const FETCH = 'src/cluster/map/replica/fetch.ts'
const SOURCE = 'src/cluster/map/replica/source.ts'
const TAKEOVER = 'src/cluster/map/replica/takeover.ts'
const RECORD = 'src/cluster/map/replica/record.ts'
const QUORUM = 'src/cluster/map/quorum.ts'
const PURGE = 'src/cluster/map/replica/purge.ts'
const REPAIR = 'src/cluster/map/replica/repair.ts'
const RANGE_HASH = 'src/cluster/map/replica/range-hash.ts'
const LOG = 'src/cluster/map/replica/log.ts'

const FENCE = 'if (message.epoch < promised) {'

function fenceAllBut(kind: string): string {
  return `if (message.epoch < promised && message.kind !== '${kind}') {`
}

/** Bugs of replicated partitions: forgotten rules, and shortcuts that look harmless. */
export const REPLICATION_MUTANTS: readonly Mutant[] = [
  mutant(
    'acknowledge before a quorum has it',
    PRIMARY,
    'if (writeQuorum === 1) return',
    'if (writeQuorum <= others.length + 1) return',
  ),
  mutant('ignore the epoch of writes', REPLICA, FENCE, fenceAllBut('append')),
  mutant('ignore the epoch of reads', REPLICA, FENCE, fenceAllBut('confirm')),
  mutant(
    'answer a seal without a promise',
    REPLICA,
    'this.#observeEpoch(message.epoch)\n        this.#seal(from, message.epoch)',
    'this.#respondToSeal(from, message.epoch)',
  ),
  mutant(
    'answer a seal before the promise is durable',
    COPY,
    'if (this.#promisedDurably >= epoch) return true',
    'if (this.#promised >= epoch) return true',
  ),
  mutant('seal one replica fewer', QUORUM, 'seal: majority }', 'seal: Math.max(1, majority - 1) }'),
  mutant(
    'adopt the longest history',
    TAKEOVER,
    'compareWriteVersions(endOf(history), endOf(best.history))',
    'endOf(history).seq - endOf(best.history).seq',
  ),
  mutant(
    'serve before the empty write is committed',
    PRIMARY,
    '    this.#isServing = this.isAlone\n',
    '    this.#isServing = true\n    host.serving(epoch)\n    if (others.length > 0) this.#orderEmptyWrite()\n',
  ),
  mutant(
    'keep writes that the primary lacks',
    COPY,
    'mayAppend && isSameVersion(write.previous, this.log.last)',
    'mayAppend && (isSameVersion(write.previous, this.log.last) || write.previous.seq === this.log.last.seq)',
  ),
  mutant(
    'drop records and keep their entries',
    SOURCE,
    'for (const key of keys) {\n      const found = this.#readNewEntries([key], entries)',
    'for (const key of keys.slice(keys.length)) {\n      const found = this.#readNewEntries([key], entries)',
  ),
  mutant(
    'count a retry at another primary twice',
    PRIMARY,
    "if (original !== undefined && original !== 'gone') {",
    "if (original !== undefined && original !== 'gone' && original.epoch === this.#options.epoch) {",
  ),
  mutant(
    'make a write whose earlier attempts would not show',
    PRIMARY,
    '!this.#log.reachesBackTo(since)',
    'this.#log.oldest > this.#log.last.seq',
  ),
  mutant(
    'take a request with the same digest for the same request',
    LOG,
    'if (storedRequestId === requestId) return version',
    'return version',
  ),
  mutant(
    'make a write again whose record has just been dropped',
    LOG,
    "if (storedRequestId === undefined) return 'gone'",
    'if (storedRequestId === undefined) continue',
  ),
  mutant(
    'adopt from an incomplete replica',
    COPY,
    'this.isComplete ? this.log.runs() : undefined',
    'this.log.runs()',
  ),
  mutant(
    'overlook what an incomplete replica had',
    TAKEOVER,
    'compareWriteVersions(completeUpTo, end) > 0',
    'compareWriteVersions(completeUpTo, end) > 0 && completeUpTo.seq < 0',
  ),
  mutant(
    'trust a disk that may be lost while an incomplete replica had more',
    TAKEOVER,
    ' && !responses.some(isAhead)',
    '',
  ),
  mutant(
    'count a replica that may have lost its disk',
    TAKEOVER,
    'mayHaveReplacedDisk ? countsReplacedDisks',
    'mayHaveReplacedDisk ? countsReplacedDisks || responses.length > 0',
  ),
  mutant(
    'forget to be incomplete in a crash',
    FETCH,
    'if (isComplete() !== becomesComplete)',
    'if (!isComplete() && becomesComplete)',
  ),
  mutant(
    'be complete with entries that are too new',
    FETCH,
    'compareWriteVersions(last, this.#requiredVersion) >= 0',
    'last.seq >= 0',
  ),
  mutant(
    'miss what changes while the log is not followed',
    FETCH,
    'this.#resync = { start: partitionPrefix(partition), differences: [] }',
    'this.#resync ??= { start: partitionPrefix(partition), differences: [] }',
  ),
  mutant(
    'be complete before the resync has ended',
    FETCH,
    'this.#resync === undefined && hasAllRecords',
    'hasAllRecords',
  ),
  mutant(
    'keep keys that a compared range lacks',
    RANGE_HASH,
    'for (const entry of unmatched.values()) {',
    'for (const entry of [...unmatched.values()].slice(unmatched.size)) {',
  ),
  mutant(
    'hash keys without their versions',
    RANGE_HASH,
    'writeVersion(writer.sizedBytes(key), version)',
    'writer.sizedBytes(key)',
  ),
  mutant(
    'be complete without a key that was purged later',
    FETCH,
    'if (purged !== undefined) this.#raiseRequiredVersion(purged)',
    '',
  ),
  mutant(
    'purge a key that a write in flight puts',
    PURGE,
    'if (isPending(entryName(space, partitionKey, sortKey))) return []',
    '',
  ),
  mutant('purge a live entry', PURGE, ' || !isTombstone(bytes)', ''),
  mutant(
    'purge on the primary alone',
    COPY,
    'const entries = written.purged\n',
    'const entries = written.purged?.length === 0\n',
  ),
  mutant(
    'overlook purges when catching up',
    RECORD,
    'if (purged !== undefined) return purged.map(',
    'if (purged?.length === 0) return purged.map(',
  ),
  mutant(
    'repair a key that was purged since',
    REPAIR,
    '[...writtenKeys, ...pending',
    '[...pending',
  ),
  mutant('repair from another history', REPAIR, 'if (!log.reachesBackTo(at)) return undefined', ''),
  mutant(
    'take a page for another one',
    FETCH,
    'page.turn !== this.#pending?.request.turn',
    'this.#pending === undefined',
  ),
  mutant(
    'read past writes in flight',
    PRIMARY,
    'this.#inFlight.findLast(affectsRead)?.version ?? this.#committed',
    'this.#inFlight.findLast((write) => affectsRead(write) && write.ageTicks < 0)?.version ?? this.#committed',
  ),
  mutant(
    'read without confirmation',
    READS,
    'round.confirmedBy.size + 1 < this.#options.readQuorum',
    'round.confirmedBy.size + this.#options.readQuorum < 0',
  ),
  mutant(
    'trust a witness of a later epoch',
    PRIMARY,
    'witness?.epoch === epoch',
    'witness !== undefined',
  ),
  mutant('let the primary be its own witness', PRIMARY, ' && others.includes(witness.node)', ''),
  mutant('take one witness for any quorum', READS, ' && this.#options.readQuorum <= 2', ''),
  mutant(
    'confirm a read with an earlier answer',
    READS,
    'if (this.#round?.turn !== turn) return',
    'if (this.#round === undefined || turn < 0) return',
  ),
  mutant(
    'tell a conflict without confirmation',
    PRIMARY,
    'this.#reads.add({ client, result: err(failure.conflict) }, failure.basis ?? this.#committed)',
    'host.reply({ client, result: err(failure.conflict) })',
  ),
  mutant(
    'tell that a write did not happen when nobody knows',
    PRIMARY,
    "err({ kind: 'outcome-unknown', reason })",
    'unavailableError(reason)',
  ),
  mutant(
    'send a write before it is durable here',
    PRIMARY,
    'host.order(record, bytes, operations, append)',
    'this.#append(this.#followers, append)\n    host.order(record, bytes, operations, append)',
  ),
  mutant(
    'take a write for committed that is not durable here yet',
    COPY,
    'if (compareWriteVersions(committed, this.log.durable) > 0) return',
    '',
  ),
  mutant(
    'take a write of an earlier epoch for committed',
    PRIMARY,
    'writeQuorum <= 2 && durable.epoch === epoch',
    'writeQuorum <= 2 && durable.epoch <= epoch',
  ),
  mutant(
    'take a later record for the one that it replaced',
    RECORD,
    'isSameVersion(storedVersion, version) ? record : undefined',
    'isSameVersion(version, version) ? record : undefined',
  ),
  mutant(
    'acknowledge a repeated write that is not durable yet',
    COPY,
    'compareWriteVersions(end, this.log.durable) <= 0',
    'compareWriteVersions(end, this.log.last) <= 0',
  ),
  {
    name: 'apply writes out of order',
    edits: [
      {
        file: COPY,
        find: 'mayAppend && isSameVersion(write.previous, this.log.last)',
        put: 'mayAppend && (isSameVersion(write.previous, this.log.last) || write.previous.seq > this.log.last.seq)',
      },
      {
        file: LOG,
        find: "    assert(record.version.seq === this.last.seq + 1, 'write sequence numbers are not consecutive')\n",
        put: '',
      },
      {
        file: LOG,
        find: 'version.seq === this.#durable.seq + 1',
        put: 'version.seq > 0',
      },
    ],
  },
]
