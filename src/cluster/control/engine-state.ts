/**
 * The legacy control state, which single nodes of older releases stored in the storage engine
 * instead of a consensus log. It is read and then removed when such a node first starts with a log.
 * Its keys begin with a byte that nothing else uses.
 *
 *     entry        10 01 key          → format, revision in 6 bytes, value
 *     transition   10 02 revision     → format, request id, change count in 2 bytes, changes
 *
 * A delete is encoded as 0 and the key, and a put as 1, the key and the value. These keys and
 * values, and the request id, are length-prefixed.
 */
import { BinaryReader } from '../../base/binary.ts'
import { concat, text } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Engine, EngineEntry } from '../../storage/index.ts'
import { type ControlStateSnapshot, type StoredEntry, writesLostError } from './state.ts'
import type { Transition } from './transitions.ts'

/**
 * Reads the legacy control state, or returns undefined if `engine` has none. Rejects with
 * `data-format-newer` if a newer Aether wrote it, and with `data-damaged` if entries and
 * transitions contradict each other. If LevelDB has lost both for the last writes, the loss cannot
 * be detected, because nothing else on the disk records the number of writes.
 */
export async function readEngineState(engine: Engine): Promise<ControlStateSnapshot | undefined> {
  const entries = await readAll(engine, ENTRY_RANGE)
  const history = await readAll(engine, TRANSITION_RANGE)
  if (entries.length + history.length === 0) return undefined
  const state = { entries: entries.map(decodeEntry), history: history.map(decodeTransition) }
  checkEntries(state)
  return state
}

/** Removes the legacy control state. If a crash interrupts it, the next call removes the rest. */
export async function removeEngineState(engine: Engine): Promise<void> {
  for (const range of [ENTRY_RANGE, TRANSITION_RANGE]) {
    for (;;) {
      const page = await engine.scan({ ...range, limit: PAGE_ENTRIES })
      if (page.length === 0) break
      const removed = await engine.commit(page.map(({ key }) => ({ kind: 'delete', key })))
      // The leftover state is harmless, and a later start with more free space removes it.
      if (!removed.ok) return
    }
  }
}

const CONTROL_PREFIX = 0x10
const ENTRY_RANGE = rangeOf(0x01)
const TRANSITION_RANGE = rangeOf(0x02)
/** Length of the control prefix and the record kind, with which each key begins. */
const KEY_PREFIX_BYTES = 2
const FORMAT = 1

/** Entries per page. A page stays small even with values of the maximum size. */
const PAGE_ENTRIES = 64

async function readAll(engine: Engine, { gte, lt }: Range): Promise<EngineEntry[]> {
  const all: EngineEntry[] = []
  for (let from = gte; ;) {
    const page = await engine.scan({ gte: from, lt, limit: PAGE_ENTRIES })
    all.push(...page)
    const last = page.at(-1)
    if (last === undefined) return all
    // Appending a zero byte gives the smallest key after `last.key`.
    from = concat([last.key, Uint8Array.of(0)])
  }
}

/** Checks that each entry has the revision of the last transition that changed its key. */
function checkEntries({ entries, history }: ControlStateSnapshot): void {
  const entriesByKey = new Map(entries)
  const changes = history.flatMap((transition) => transition.changes)
  const lastChanges = new Map(changes.map((change) => [change.key, change]))
  for (const { key, value, revision } of lastChanges.values()) {
    const expected = value === undefined ? undefined : revision
    if (entriesByKey.get(key)?.revision === expected) continue
    throw writesLostError(`the change made in revision ${revision} is missing from the stored data`)
  }
}

function decodeEntry({ key, value }: EngineEntry): StoredEntry {
  const reader = openRecord(value)
  const revision = reader.uint48()
  return [text(key.subarray(KEY_PREFIX_BYTES)), { revision, value: text(reader.rest()) }]
}

function decodeTransition({ key, value }: EngineEntry): Transition {
  const revision = new BinaryReader(key.subarray(KEY_PREFIX_BYTES)).uint48()
  const reader = openRecord(value)
  const requestId = reader.sizedText() as RequestId
  const changes = Array.from({ length: reader.uint16() }, () => {
    const isPut = reader.uint8() === 1
    return { key: reader.sizedText(), value: isPut ? reader.sizedText() : undefined, revision }
  })
  return { revision, requestId, changes }
}

type Range = { readonly gte: Uint8Array; readonly lt: Uint8Array }

function rangeOf(kind: number): Range {
  return { gte: Uint8Array.of(CONTROL_PREFIX, kind), lt: Uint8Array.of(CONTROL_PREFIX, kind + 1) }
}

/** Checks a record's format byte, and returns a reader for the bytes after it. */
function openRecord(value: Uint8Array): BinaryReader {
  const reader = new BinaryReader(value)
  const format = reader.uint8()
  if (format === FORMAT) return reader
  throw new AetherError(
    'data-format-newer',
    `the control state has format ${format}, but this version of Aether supports format ${FORMAT}`,
    'start the version of Aether that wrote this data directory, or a later one',
  )
}
