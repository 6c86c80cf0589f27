/**
 * Vector clocks that detect the rollback of a disk. A disk that was restored from a copy looks
 * intact, but its replicas would reuse versions for different writes.
 *
 * 1. Each disk has a clock with one counter per peer disk. After writes, the node advances the
 *    counters of the peers that it is in contact with. A rolled-back disk therefore cannot catch up
 *    with the clock that an absent peer remembers.
 * 2. A clock is durable before it is sent, and never loses a counter. Any two states of an intact
 *    disk are therefore ordered, regardless of crashes, pauses and delays.
 * 3. Nodes remember the last clock of each peer. Forgetting a clock is safe: only evidence is lost.
 * 4. Disks are identified by their random incarnations, so clocks from another cluster or from a
 *    node's earlier disk are never used as evidence.
 */
import { text, utf8 } from '../../base/bytes.ts'
import { type Field, list, record, tryDecode, whole, word } from '../wire/index.ts'

/** The counter for each peer's disk. A missing counter is 0. */
export type DiskClock = ReadonlyMap<string, number>

/** The clocks stored on `disk`: its own clock, and the last known clock of each peer. */
export type KnownClocks = {
  readonly disk: string
  readonly clocks: ReadonlyMap<string, DiskClock>
}

/**
 * A conflict between the histories of this node and a peer.
 *
 * - `rolled-back`: the peer's disk is in an older state than this node has seen.
 * - `diverged`: one node worked with a third disk before that disk's rollback, and the other node
 *   afterwards. Each may have acknowledged writes that the other is missing.
 */
export type HistoryConflict = 'rolled-back' | 'diverged'

const ZERO: DiskClock = new Map()

/** Compares the clocks of two nodes. Returns undefined if their histories are consistent. */
export function compareHistories(
  own: KnownClocks,
  peer: KnownClocks,
): HistoryConflict | 'self-rolled-back' | undefined {
  const isBehind = (a: KnownClocks, b: KnownClocks, disk: string) =>
    !covers(a.clocks.get(disk), b.clocks.get(disk))
  if (isBehind(own, peer, own.disk)) return 'self-rolled-back'
  if (isBehind(peer, own, peer.disk)) return 'rolled-back'
  const isForked = (disk: string) => isBehind(own, peer, disk) && isBehind(peer, own, disk)
  return [...own.clocks.keys()].some(isForked) ? 'diverged' : undefined
}

/** Reports whether `later` is equal to or ahead of `earlier` in every counter. */
export function covers(later = ZERO, earlier = ZERO): boolean {
  return [...earlier].every(([disk, count]) => (later.get(disk) ?? 0) >= count)
}

/** Returns a copy of the clock in which the counter of each of `disks` is incremented. */
export function advanced(clock: DiskClock | undefined, disks: readonly string[]): DiskClock {
  const next = new Map(clock)
  for (const disk of disks) next.set(disk, (next.get(disk) ?? 0) + 1)
  return next
}

/**
 * Length of a disk name in hex digits. 64 random bits are unique enough, and make messages about
 * half as long as whole incarnations would.
 */
const DISK_NAME_LENGTH = 16

export function diskName(incarnation: string): string {
  return incarnation.slice(0, DISK_NAME_LENGTH)
}

const disk = word(1, DISK_NAME_LENGTH)

/** Returns the codec for a map whose keys are disk names. */
export function byDisk<T>(value: Field<T>): Field<ReadonlyMap<string, T>> {
  const entries = list(record<{ disk: string; value: T }>({ disk, value }))
  return {
    pack: (map) => entries.pack([...map].map(([disk, value]) => ({ disk, value }))),
    unpack: (packed) => new Map(entries.unpack(packed).map((entry) => [entry.disk, entry.value])),
  }
}

export const CLOCKS = byDisk(byDisk(whole(1)))

const MESSAGE = record<KnownClocks>({ disk, clocks: CLOCKS })

export function encodeClocks(clocks: KnownClocks): Uint8Array {
  return utf8(JSON.stringify(MESSAGE.pack(clocks)))
}

/** Returns undefined for a malformed message. */
export function decodeClocks(payload: Uint8Array): KnownClocks | undefined {
  return tryDecode(() => MESSAGE.unpack(JSON.parse(text(payload))))
}
