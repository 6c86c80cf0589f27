import type { MonotonicClock } from '../../base/clock.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { ControlStore, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { fromReleasedPlacement } from '../../compat/index.ts'
import type { Placement } from '../../slice/service/index.ts'
import type { Read } from './records.ts'
import {
  ASSIGNMENTS,
  BLUEPRINTS,
  CLEANUPS,
  CLIENT_KEYS,
  DIRECTORIES,
  decodeBlueprintRecord,
  decodeRecord,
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

const EMPTY_RECORDS: Records = {
  blueprints: new Map(),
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

/** This node's copy of the platform's control state. It is read once, then updated by a watch. */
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
    const pick = <T extends object>(
      prefix: string,
      decode: (value: string) => T | undefined = decodeRecord,
    ) =>
      new Map(
        listed.value.flatMap(({ key, value, revision }): [string, Read<T>][] => {
          if (!key.startsWith(prefix)) return []
          const record = decode(value)
          return record === undefined ? [] : [[key.slice(prefix.length), { record, revision }]]
        }),
      )
    const services = pick<ServiceRecord>(SERVICES)
    const placements = [...services.keys()].flatMap((service) => {
      const found = pick<Placement>(placementKey(service)).get('')
      return found
        ? [[service, { ...found, record: fromReleasedPlacement(found.record) }] as const]
        : []
    })
    this.#records = {
      blueprints: pick(BLUEPRINTS, decodeBlueprintRecord),
      assignments: pick(ASSIGNMENTS),
      directories: pick(DIRECTORIES),
      retained: pick(RETAINED),
      tasks: pick(TASKS),
      services,
      placements: new Map(placements),
      cleanups: pick(CLEANUPS),
      secrets: pick(SECRETS),
      oldSecrets: pick(OLD_SECRETS),
      clientKeys: pick(CLIENT_KEYS),
      routes: pick(ROUTES),
      routeOwners: listed.value.find(({ key }) => key === ROUTE_OWNERS)?.revision,
      key: listed.value.find(({ key }) => key === INSTANCE_KEY)?.value,
    }
    for (const listener of this.#listeners) listener()
    return ok(this.#records)
  }

  close(): void {
    this.#follower?.close()
  }
}
