import type { MonotonicClock } from '../../base/clock.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import {
  derivedFromEntries,
  entryAt,
  haveSameItems,
  type KeyedEntry,
} from '../../base/parsed-entries.ts'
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
  GENERATIONS,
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

/**
 * This node's copy of the platform's control state. It is reloaded whenever a watch reports a
 * change, and by each `read`.
 */
export class PlatformState {
  readonly #control: ControlStore
  readonly #clock: MonotonicClock
  #follower: ControlFollower | undefined
  readonly #listeners: (() => void)[] = []
  readonly #decoders: Decoders = new Map()
  #entries: readonly KeyedEntry[] = []
  #records = decodeRecords([])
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
    // Unchanged records keep their identity, so that what listeners derive from them stays cached.
    if (!haveSameItems(listed.value, this.#entries)) {
      this.#entries = listed.value
      this.#records = decodeRecords(listed.value, this.#decoders)
    }
    for (const listener of this.#listeners) listener()
    return ok(this.#records)
  }

  close(): void {
    this.#follower?.close()
  }
}

/** The decoder of each prefix. It keeps its records, and decodes only those that have changed. */
type Decoders = Map<string, (entries: readonly KeyedEntry[]) => ReadonlyMap<string, Read<object>>>

export function decodeRecords(
  entries: readonly KeyedEntry[],
  decoders: Decoders = new Map(),
): Records {
  function under<T extends object>(prefix: string, decode = decodeRecord<T>) {
    const decoder = decoders.get(prefix) ?? decoderUnder(prefix, decode)
    decoders.set(prefix, decoder)
    return decoder(entries) as ReadonlyMap<string, Read<T>>
  }
  const services = under<ServiceRecord>(SERVICES)
  return {
    blueprints: under(BLUEPRINTS, decodeBlueprintRecord),
    approvals: under(APPROVALS),
    assignments: under(ASSIGNMENTS),
    directories: under(DIRECTORIES),
    retained: under(RETAINED),
    generations: under(GENERATIONS),
    tasks: under(TASKS),
    services,
    placements: decodePlacements(services.keys(), entries),
    cleanups: under(CLEANUPS),
    secrets: under(SECRETS),
    oldSecrets: under(OLD_SECRETS),
    clientKeys: under(CLIENT_KEYS),
    routes: under(ROUTES),
    routeOwners: entryAt(entries, ROUTE_OWNERS)?.revision,
    key: entryAt(entries, INSTANCE_KEY)?.value,
    isHeld: entryAt(entries, HOLD) !== undefined,
  }
}

/** Decodes the records under `prefix`, by the rest of their key. Skips records in a newer format. */
function decoderUnder(prefix: string, decode: (value: string) => object | undefined) {
  const pairOf = ({ key, value, revision }: KeyedEntry) => {
    const record = decode(value)
    return record && ([key.slice(prefix.length), { record, revision }] as const)
  }
  return derivedFromEntries(prefix, pairOf, (rows) => new Map(rows.map(({ value }) => value)))
}

function decodePlacements(
  services: Iterable<string>,
  entries: readonly KeyedEntry[],
): Records['placements'] {
  const placements = new Map<string, Read<Placement>>()
  for (const service of services) {
    const entry = entryAt(entries, placementKey(service))
    if (entry === undefined) continue
    const stored = decodeRecord<Placement>(entry.value)
    if (stored === undefined) continue
    placements.set(service, { record: fromStoredPlacement(stored), revision: entry.revision })
  }
  return placements
}
