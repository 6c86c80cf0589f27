/**
 * Vector clocks that prove the rollback of a disk. Pure. A disk that was restored from a copy looks
 * intact, and its replicas would reuse versions for other writes.
 *
 * 1. Each disk has a clock with one counter for each disk that it has met. After writes, it
 *    advances the counters of the peers that are in contact. So a rolled-back disk cannot catch up
 *    with what an absent peer remembers.
 * 2. A clock is durable before it is sent, and never loses a counter. Any two states of an intact
 *    disk are therefore ordered, whatever crashes, pauses or is delayed.
 * 3. Nodes remember the last clock of each peer. Forgetting one is safe: it only loses evidence.
 * 4. Disks are named by their random incarnations, so nothing from another cluster, or from an
 *    earlier disk of a node, is evidence.
 */
import { text, utf8 } from '../../base/bytes.ts'
import { type Field, list, record, tryDecode, whole, word } from '../wire/index.ts'

/** The counter for each peer's disk. A missing counter is 0. */
export type DiskClock = ReadonlyMap<string, number>

/** What the node with `disk` knows: its own clock, and the last clocks of its peers. */
export type KnownClocks = {
  readonly disk: string
  readonly clocks: ReadonlyMap<string, DiskClock>
}

/**
 * - `rolled-back`: the peer's disk is older than this node has seen it.
 * - `diverged`: one of the two has worked with a third disk before its rollback, and the other
 *   afterwards. Each may have acknowledged writes that the other is missing.
 */
export type HistoryConflict = 'rolled-back' | 'diverged'

const ZERO: DiskClock = new Map()

/** Compares what two nodes know. Returns undefined if their histories fit together. */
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

/** Checks whether `later` equals `earlier` or follows it. */
export function covers(later = ZERO, earlier = ZERO): boolean {
  return [...earlier].every(([disk, count]) => (later.get(disk) ?? 0) >= count)
}

export function advanced(clock: DiskClock | undefined, disks: readonly string[]): DiskClock {
  const next = new Map(clock)
  for (const disk of disks) next.set(disk, (next.get(disk) ?? 0) + 1)
  return next
}

/** 64 random bits tell the disks of a cluster apart, and halve the size of a message. */
const DISK_NAME_LENGTH = 16

export function diskName(incarnation: string): string {
  return incarnation.slice(0, DISK_NAME_LENGTH)
}

const disk = word(1, DISK_NAME_LENGTH)

export function byDisk<T>(value: Field<T>): Field<ReadonlyMap<string, T>> {
  const entries = list(record<{ disk: string; value: T }>({ disk, value }))
  return {
    pack: (map) => entries.pack([...map].map(([disk, value]) => ({ disk, value }))),
    unpack: (packed) => new Map(entries.unpack(packed).map((entry) => [entry.disk, entry.value])),
  }
}

export const CLOCKS = byDisk(byDisk(whole(1)))

const MESSAGE = record<KnownClocks>({ disk, clocks: CLOCKS })

export function encodeClocks(known: KnownClocks): Uint8Array {
  return utf8(JSON.stringify(MESSAGE.pack(known)))
}

/** Returns undefined for a malformed message. */
export function decodeClocks(payload: Uint8Array): KnownClocks | undefined {
  return tryDecode(() => MESSAGE.unpack(JSON.parse(text(payload))))
}
