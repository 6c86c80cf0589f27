import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { DataMethodOutput } from '../../api-types/services.ts'
import { boundedMap } from '../../base/bounded-map.ts'
import { Mutex } from '../../base/mutex.ts'
import { orThrow, type PieceStore } from '../../base/piece-store.ts'
import { errorMessage } from '../../base/text.ts'
import { requiredServices } from '../agent/workloads.ts'
import type { PlatformOptions } from '../platform-options.ts'
import { descriptorOf } from '../services/descriptors.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import type { DataDirectory, Records } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { backedUpAmong } from './backed-up.ts'
import type { DataDirectories } from './data-directories.driver.ts'
import { dataPath } from './directories.disk.ts'
import { copyDirectory, digestsIn, readCopy } from './directory-copy.process.ts'

type Parts = {
  readonly state: PlatformState
  readonly peers: PlatformPeers
  readonly store: PieceStore
  readonly directories: DataDirectories
  readonly pidOf: (id: string) => number | undefined
  readonly stopping: AbortSignal
}

/** Descriptions of the data that could not be copied. Null while copies are still being made. */
type Omissions = readonly string[] | null

/** How long a poll waits for the copies, and for a busy node. */
const POLL_MS = 2_000
const POLL_TIMEOUT_MS = 20_000

/** The longest that applications may delay the repository's backup. The next backup continues. */
const RUN_TIMEOUT_MS = 3_600_000

/** Number of remembered runs, which is more than the backups that run at one time. */
const RUNS_MAX = 16

/** Copies the data on the nodes' own disks into the cluster's stores, where a backup finds it. */
export class DataCopies {
  readonly #options: PlatformOptions
  readonly #parts: Parts
  readonly #runs = boundedMap<string, Promise<readonly string[]>>(RUNS_MAX)
  readonly #mutex = new Mutex()

  constructor(options: PlatformOptions, parts: Parts) {
    this.#options = options
    this.#parts = parts
  }

  /** Starts the copies on all nodes, unless `run` has started them, and waits briefly for them. */
  async poll(run: string): Promise<Omissions> {
    const { self, members } = this.#options
    const { state, peers } = this.#parts
    // A node that has just started has no records yet. If this fails, the nodes report why.
    await state.read()
    if (state.records.key === undefined) return []
    const answers = members.status().members.map(async ({ id, state: health }) => {
      if (id === self) return this.pollLocal(run)
      const request = { kind: 'copy-data', run } as const
      const asked =
        health === 'down' ? undefined : await peers.ask<Omissions>(id, request, POLL_TIMEOUT_MS)
      if (asked?.ok) return asked.value
      const reason = `${id} does not respond`
      const directories = directoriesIn(state.records).filter(({ node }) => node === id)
      return [
        ...directories.map((directory) => describeOmission(directory, reason)),
        ...servicesIn(state.records).map(({ name }) => describeServiceOmission(name, id, reason)),
      ]
    })
    const all = await Promise.all(answers)
    return all.includes(null) ? null : [...new Set(all.flatMap((it) => it ?? []))]
  }

  pollLocal(run: string): Promise<Omissions> {
    const toOmission = (cause: unknown) => [
      `the data on ${this.#options.self}: ${errorMessage(cause)}`,
    ]
    const copying = this.#runs.get(run) ?? this.#mutex.run(() => this.#copyAll()).catch(toOmission)
    this.#runs.set(run, copying)
    return Promise.race([copying, sleep(POLL_MS, null, { ref: false })])
  }

  async #copyAll(): Promise<readonly string[]> {
    const { self } = this.#options
    const { state, stopping } = this.#parts
    const signal = AbortSignal.any([stopping, AbortSignal.timeout(RUN_TIMEOUT_MS)])
    const records = orThrow(await state.read())
    const directories = directoriesIn(records)
    await this.#parts.store.removeOwners((owner) => directories.every(({ id }) => id !== owner))
    const omissions: string[] = []
    for (const directory of directories.filter(({ node }) => node === self)) {
      await this.#copy(directory, signal).catch((cause) => {
        const reason = signal.aborted ? 'the copy was stopped before its end' : errorMessage(cause)
        omissions.push(describeOmission(directory, reason))
      })
    }
    for (const service of servicesIn(records)) omissions.push(...(await this.#askService(service)))
    return omissions
  }

  async #copy(directory: DataDirectory, signal: AbortSignal): Promise<void> {
    const { store } = this.#parts
    const { id, copy: recorded } = directory
    const startMs = Date.now()
    const path = dataPath(this.#options.directory, id)
    if (!existsSync(path)) {
      // The directory has yet to be created, or to be unpacked after a restore.
      if (directory.onDisk === undefined || (directory.isRestored && recorded)) return
      throw new Error('it is missing')
    }
    // An unreadable copy is replaced.
    const previous = recorded && (await readCopy(store, recorded.digest).catch(() => undefined))
    const options = { id, directory: path, pid: this.#parts.pidOf(id), previous, signal }
    const copy = await copyDirectory(store, options).catch(async (cause) => {
      const isPreviousKnown = recorded === undefined || previous !== undefined
      if (isPreviousKnown && !signal.aborted) await store.keepOnly(id, digestsIn(previous))
      throw cause
    })
    await this.#parts.directories.recordCopy(directory, { digest: copy.digest, startMs })
    await store.keepOnly(id, digestsIn(copy))
  }

  async #askService({ name, dataMethod }: ReturnType<typeof servicesIn>[number]) {
    const { self, callService } = this.#options
    if (dataMethod === undefined) return [`the data directories of the service ${name}`]
    const called = await callService(name, dataMethod, {})
    const items = called.ok ? DataMethodOutput.safeParse(called.value).data?.items : undefined
    const reason = called.ok ? 'its response has no items' : called.error.detail
    return items ?? [describeServiceOmission(name, self, reason)]
  }
}

function directoriesIn({ directories, blueprints }: Records): readonly DataDirectory[] {
  return [...directories].flatMap(([name, { record }]) =>
    backedUpAmong(record.directories, blueprints.get(name)?.record),
  )
}

/** Returns the running services that have a data directory. */
function servicesIn(records: Records) {
  return [...requiredServices(records)].flatMap((name) => {
    const version = records.services.get(name)?.record.current
    const { dataDirectory, dataMethod } = descriptorOf(version ?? {})
    return dataDirectory ? { name, dataMethod } : []
  })
}

function describeOmission({ id, node, copy }: DataDirectory, reason: string): string {
  const changes = copy ? `the changes since ${new Date(copy.startMs).toISOString()} to ` : ''
  return `${changes}the data directory ${id} on ${node}: ${reason}`
}

function describeServiceOmission(name: string, node: string, reason: string): string {
  return `any recent data of the service ${name} on ${node}: ${reason}`
}
