import type { MonotonicClock } from '../../base/clock.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { KeyedEntry } from '../../base/parsed-entries.ts'
import type { ControlStore, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { Placement } from '../../slice/service/index.ts'
import type { Read } from './records.ts'
import {
  APPROVALS,
  ASSIGNMENTS,
  BLUEPRINTS,
  CLEANUPS,
  CLIENT_KEYS,
  DIRECTORIES,
  decodeBlueprintRecord,
  decodeRecord,
  HOLD,
  INSTANCE_KEY,
  OLD_SECRETS,
  PLATFORM,
  placementKey,
  RETAINED,
  type Records,
  ROUTE_OWNERS,
  ROUTES,
  SECRETS,
  SERVICES,
  type ServiceRecord,
  TASKS,
} from './records.ts'
import { fromStoredPlacement } from './stored-placement.ts'

const EMPTY_RECORDS: Records = {
  blueprints: new Map(),
  approvals: new Map(),
  assignments: new Map(),
  directories: new Map(),
  retained: new Map(),
  tasks: new Map(),
  services: new Map(),
  secrets: new Map(),
  oldSecrets: new Map(),
  clientKeys: new Map(),
  routes: new Map(),
  routeOwners: undefined,
  placements: new Map(),
  cleanups: new Map(),
  key: undefined,
}

/**
 * This node's copy of the platform's control state. It is reloaded whenever a watch reports a
 * change, and by each `read`.
 */
export class PlatformState {
  readonly #control: ControlStore
  readonly #clock: MonotonicClock
  #follower: ControlFollower | undefined
  readonly #listeners: (() => void)[] = []
  #records = EMPTY_RECORDS
  #readCount = 0
  /** Number of the read that produced `#records`. */
  #appliedReadNumber = 0

  constructor(control: ControlStore, clock = systemClock) {
    this.#clock = clock
    this.#control = control
  }

  get records(): Records {
    return this.#records
  }

  /** Registers a listener that is called whenever the records are reloaded. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Starts watching the control state, and resolves when the records are loaded. */
  open(waitUntilAvailable: () => Promise<void>): Promise<void> {
    const follower = new ControlFollower({
      control: this.#control,
      waitUntilAvailable,
      sleep: (ms) => new Promise((resolve) => this.#clock.after(ms, resolve)),
    })
    this.#follower = follower
    return follower.follow(PLATFORM, async () => {
      await follower.requestWithRetry(() => this.read())
    })
  }

  /** Reads the current records. */
  async read(): Promise<Result<Records, Unavailable>> {
    const readNumber = ++this.#readCount
    const listed = await this.#control.list(PLATFORM)
    if (!listed.ok) return listed
    // Discard this result if a later read, which has newer state, has already finished.
    if (readNumber < this.#appliedReadNumber) return ok(this.#records)
    this.#appliedReadNumber = readNumber
    this.#records = decodeRecords(listed.value)
    for (const listener of this.#listeners) listener()
    return ok(this.#records)
  }

  close(): void {
    this.#follower?.close()
  }
}

/** The record of each entry. The control store lists an unchanged entry as the same object. */
const decoded = new WeakMap<KeyedEntry, object | undefined>()

export function decodeRecords(entries: readonly KeyedEntry[]): Records {
  const services = decodeUnder<ServiceRecord>(SERVICES, entries)
  return {
    blueprints: decodeUnder(BLUEPRINTS, entries, decodeBlueprintRecord),
    approvals: decodeUnder(APPROVALS, entries),
    assignments: decodeUnder(ASSIGNMENTS, entries),
    directories: decodeUnder(DIRECTORIES, entries),
    retained: decodeUnder(RETAINED, entries),
    tasks: decodeUnder(TASKS, entries),
    services,
    placements: decodePlacements(services.keys(), entries),
    cleanups: decodeUnder(CLEANUPS, entries),
    secrets: decodeUnder(SECRETS, entries),
    oldSecrets: decodeUnder(OLD_SECRETS, entries),
    clientKeys: decodeUnder(CLIENT_KEYS, entries),
    routes: decodeUnder(ROUTES, entries),
    routeOwners: entries.find(({ key }) => key === ROUTE_OWNERS)?.revision,
    key: entries.find(({ key }) => key === INSTANCE_KEY)?.value,
    isHeld: entries.some(({ key }) => key === HOLD),
  }
}

/** Decodes the records under `prefix`, by the rest of their key. Skips records in a newer format. */
function decodeUnder<T extends object>(
  prefix: string,
  entries: readonly KeyedEntry[],
  decode: (value: string) => T | undefined = decodeRecord,
): Map<string, Read<T>> {
  const records = new Map<string, Read<T>>()
  for (const entry of entries) {
    const { key, value, revision } = entry
    if (!key.startsWith(prefix)) continue
    if (!decoded.has(entry)) decoded.set(entry, decode(value))
    const record = decoded.get(entry) as T | undefined
    if (record !== undefined) records.set(key.slice(prefix.length), { record, revision })
  }
  return records
}

function decodePlacements(
  services: Iterable<string>,
  entries: readonly KeyedEntry[],
): Records['placements'] {
  const placements = new Map<string, Read<Placement>>()
  for (const service of services) {
    const serviceKey = placementKey(service)
    const entry = entries.find(({ key }) => key === serviceKey)
    if (entry === undefined) continue
    const stored = decodeRecord<Placement>(entry.value)
    if (stored === undefined) continue
    placements.set(service, { record: fromStoredPlacement(stored), revision: entry.revision })
  }
  return placements
}
