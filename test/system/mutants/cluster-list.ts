import { type Mutant, mutant } from './mutant.ts'

const ROUTER = 'src/cluster/map/map-router.driver.ts'
const LOCAL = 'src/cluster/map/local-map.driver.ts'
const COMMIT = 'src/cluster/blob/blob-commit.driver.ts'
const READER = 'src/cluster/blob/blob-reader.driver.ts'
const REPLICATION = 'src/cluster/blob/replication/blob-replication.driver.ts'
const COPIES = 'src/cluster/blob/replication/chunk-copies.driver.ts'
const RECEIVER = 'src/cluster/blob/replication/chunk-receiver.driver.ts'
const MANIFESTS = 'src/cluster/blob/manifests.driver.ts'
const SWEEPER = 'src/cluster/blob/references/chunk-sweeper.driver.ts'
const INDEX = 'src/cluster/blob/references/chunk-index.driver.ts'
const MAINTENANCE = 'src/cluster/blob/chunk-maintenance.driver.ts'
const REPAIR = 'src/cluster/blob/repair/chunk-repair.driver.ts'
const FILES = 'src/storage/chunk-files.disk.ts'

/** Bugs on the way to the primary of a partition. */
export const ROUTING_MUTANTS: readonly Mutant[] = [
  mutant(
    'ask again with another request id',
    ROUTER,
    'request ??= encodeCall(call, this.#witness(location))',
    "request = encodeCall({ ...call, ...('requestId' in call && { requestId: call.requestId + remainingMs }) } as MapCall)",
  ),
  mutant(
    'say that a write did not happen when nobody knows',
    ROUTER,
    "if (call.kind === 'write' && error.kind === 'outcome-unknown')",
    "if (call.kind === 'write' && error.kind === 'outcome-unknown' && remainingMs < 0)",
  ),
  mutant(
    'begin a write anew that may have been made',
    ROUTER,
    'return err(mayHaveSucceeded ? refusal : error)',
    "return err(mayHaveSucceeded && error.kind !== 'forgotten' ? refusal : error)",
  ),
  mutant(
    'call a conflict final although the entry can become absent again',
    ROUTER,
    'return isSettled ? conflict :',
    'return isSettled || reason ? conflict :',
  ),
  mutant(
    'begin an attempt when the time is up',
    ROUTER,
    'if (remainingMs <= 0 ||',
    'if (remainingMs <= -5_000 ||',
  ),
  mutant(
    'wait for the answer of a primary that is none any more',
    ROUTER,
    'if (this.#row(location)?.primary !== row.primary)',
    'if (this.#row(location) === undefined && row.primary)',
  ),
  mutant(
    'show what may yet be taken back',
    LOCAL,
    'if (replica.isCommitted(entry.version)) return entry',
    'if (replica !== undefined) return entry',
  ),
]

/** Bugs in how chunks get to their replicas and back. */
export const BLOB_MUTANTS: readonly Mutant[] = [
  mutant(
    'write the manifest before the chunks are durable',
    COMMIT,
    '[upload.publish(), index.add(referenceSet)]',
    '[manifests.create(digest, { pages, generation }, reference).then(() => upload.publish()), index.add(referenceSet)]',
  ),
  mutant(
    'answer when fewer than a majority has a chunk',
    COPIES,
    'Math.floor(replicas.length / 2) + 1',
    'Math.floor(replicas.length / 2)',
  ),
  mutant(
    'serve a segment without checking it',
    READER,
    '!isIntact(segment, entry, (start + at) / SEGMENT_BYTES)',
    'isIntact(segment, entry, (start + at) / SEGMENT_BYTES) === undefined',
  ),
  mutant(
    'serve what another node has without checking it',
    REPLICATION,
    "outcome === 'filled' && isIntact(into, entry, segmentIndex)",
    "outcome === 'filled' && isIntact(into, entry, segmentIndex) !== undefined",
  ),
  mutant(
    'keep a chunk whose bytes are others',
    RECEIVER,
    "if (incoming.hash.digest('hex') !== incoming.digest) return 'unexpected'",
    "if (incoming.hash.digest('hex') === '') return 'unexpected'",
  ),
  mutant(
    'leave what was found damaged',
    READER,
    '    suspect?.(entry)\n    return copy',
    '    return copy',
  ),
  mutant(
    'confirm chunks on the replicas of an outdated row',
    COPIES,
    'row !== undefined && row.epoch >= epoch',
    'row !== undefined && row.epoch >= 0 * epoch',
  ),
  mutant(
    'overlook a reference that comes without its chunk',
    REPAIR,
    'if (!isPresent) inventory.invalidate()',
    '',
  ),
  mutant(
    'overlook the chunks of a partition that the node has got',
    MAINTENANCE,
    'for (const partition of gained) this.repair.inventoryOf(partition).invalidate()',
    '',
  ),
  mutant(
    'move a partition before all chunks have their references',
    REPAIR,
    'this.#options.catalog.isIndexed && !isUnchecked',
    '!isUnchecked',
  ),
]

/** Bugs in what removes blobs and their chunks. */
export const REMOVAL_MUTANTS: readonly Mutant[] = [
  mutant(
    'remove a blob that is put again meanwhile',
    MANIFESTS,
    "{ kind: 'delete', sortKey: REFERENCES_KEY, condition },\n      ...",
    "{ kind: 'delete', sortKey: REFERENCES_KEY, ...(condition.seq < 0 && { condition }) },\n      ...",
  ),
  mutant(
    'remove a blob with its first reference',
    MANIFESTS,
    'if (remaining.length === 0) return await this.#remove',
    'if (remaining.length >= 0) return await this.#remove',
  ),
  mutant(
    'sweep before all chunks have their references',
    MAINTENANCE,
    'this.isIndexed && !this.#hasLostReferences',
    '!this.#hasLostReferences',
  ),
  mutant(
    'sweep without asking the primary',
    SWEEPER,
    '!isNeeded.value || this.#hasMoved(digest)',
    'true',
  ),
  mutant(
    'remove a moved chunk that its replicas lack',
    SWEEPER,
    'responses.every((response) => response?.[0] === true)',
    'responses.some((response) => response?.[0] === true)',
  ),
  mutant(
    'answer an upload without confirming its chunks',
    COMMIT,
    'await upload.confirm(added.value)',
    'ok(undefined) as Awaited<ReturnType<typeof upload.confirm>>',
  ),
  mutant(
    'use one generation for all uploads of a blob',
    INDEX,
    "randomBytes(16).toString('hex')",
    "randomBytes(16).fill(1).toString('hex')",
  ),
  mutant(
    'write a manifest whose references were collected',
    MANIFESTS,
    "    { kind: 'check', sortKey: fenceKey(generation), condition: 'absent' },\n",
    '',
  ),
  mutant(
    'sweep what has come since the sweep began',
    FILES,
    'const path = this.#path(digest)\n    this.#inUse?.add(digest)\n',
    'const path = this.#path(digest)\n',
  ),
  mutant(
    'sweep what an upload has published',
    FILES,
    '    for (const digest of this.#pins.keys()) this.#inUse.add(digest)\n',
    '',
  ),
]
