import { boundedMap } from '../../base/bounded-map.ts'
import { text, utf8 } from '../../base/bytes.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { Digest, RequestId } from '../../base/ids.ts'
import { Mutex } from '../../base/mutex.ts'
import {
  type DistributedMap,
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'

export type SiteStoreParts = {
  readonly map: DistributedMap
  readonly newRequestId: () => RequestId
}

/** The record of a file that was exported to an air-gapped site. */
export type Sent = {
  readonly sha256: Digest
  /** The site's export round in which the file was sent. `sendAgain` starts a new round. */
  readonly round: number
  /** Set if a bundle part has withdrawn the file. */
  readonly isWithdrawn?: true
}

/**
 * The names of the files that a site needs, and the records of the files sent to it. A name is a
 * repository and a path, such as `public/org/lib/lib/1.0/lib-1.0.jar`.
 */
export type Site = {
  readonly round: number
  readonly wanted: readonly string[]
  readonly sent: ReadonlyMap<string, Sent>
}

/**
 * Number of files at which a site accepts no new recordings. It is ten times what the builds of a
 * large company use.
 */
const SITE_FILES_MAX = 200_000

/** Number of recordings whose file names are cached, so that each name is written only once. */
const RECORDINGS_MAX = 16

/**
 * Age after which a recording counts as abandoned. No build runs for a week, so the command that
 * started such a recording must have been killed.
 */
const RECORDING_MS_MAX = 7 * 86_400_000

const SITES = 'sites'

/** A site's rounds start at 1. */
const NO_ROUND = 0

/**
 * Tracks, for each air-gapped site, the files that recorded builds have used and the files that
 * were exported. The state is in the map, so that all nodes can contribute to one recording. Only
 * the exporting server has this state.
 */
export class SiteStore {
  readonly #space: MapSpace
  readonly #newRequestId: () => RequestId
  readonly #recordings = boundedMap<string, Recording>(RECORDINGS_MAX)

  constructor({ map, newRequestId }: SiteStoreParts) {
    this.#space = map.space('mirror')
    this.#newRequestId = newRequestId
  }

  /**
   * Creates the site if necessary, so that builds can be recorded for it. Fails if the site has
   * reached its file limit.
   */
  async open(site: string): Promise<Result<void, Refusal>> {
    const found = await this.#space.get(SITES, site)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return this.#setRound(site, 1)
    const state = await this.read(site)
    if (!state.ok) return state
    if (state.value.wanted.length < SITE_FILES_MAX) return ok(undefined)
    const detail =
      `The site '${site}' has ${state.value.wanted.length} files, ` +
      `and the limit is ${SITE_FILES_MAX}. Use another site name to record more builds.`
    return err(refusal('policy', detail))
  }

  /**
   * Records that a build needs this file, and resolves once the record is durable. Calls that
   * arrive during a write are batched into the next write.
   */
  note(site: string, recording: string, name: string): Promise<Result<void, Refusal>> {
    let active = this.#recordings.get(recording)
    if (active === undefined) {
      active = new Recording((names) => this.#writeWanted(site, recording, names))
      this.#recordings.set(recording, active)
    }
    return active.note(name)
  }

  async read(site: string): Promise<Result<Site, Refusal>> {
    const found = await this.#space.get(SITES, site)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return this.#unknownSiteError(site)
    const { round } = JSON.parse(text(found.value.value)) as { readonly round: number }
    const wanted: string[] = []
    const sent = new Map<string, Sent>()
    const read = await eachEntry(this.#space, partitionOf(site), (sortKey, value) => {
      if (sortKey.startsWith(WANTED)) wanted.push(sortKey.slice(WANTED.length))
      else sent.set(sortKey.slice(SENT.length), JSON.parse(text(value)) as Sent)
    })
    return read.ok ? ok({ round, wanted, sent }) : read
  }

  /** Returns the names of all sites in ascending order. */
  async names(): Promise<Result<readonly string[], Refusal>> {
    const names: string[] = []
    const read = await eachEntry(this.#space, SITES, (name) => names.push(name))
    return read.ok ? ok(names) : read
  }

  /**
   * Removes a file that a build could not download from the recording and from the site's needed
   * files. Ignores write errors.
   */
  async drop(site: string, recording: string, name: string): Promise<void> {
    this.#recordings.get(recording)?.forget(name)
    await Promise.all([
      this.#write(partitionOf(site), [{ kind: 'delete', sortKey: WANTED + name }]),
      this.#write(recordingsPartitionOf(site), [
        { kind: 'delete', sortKey: `${recording}/${name}` },
      ]),
    ])
  }

  /**
   * Finishes a recording and returns its file count. Deletes its file list, and the lists of
   * abandoned recordings.
   */
  async end(site: string, recording: string): Promise<Result<number, Refusal>> {
    let files = 0
    const deletes: MapOperation[] = []
    const read = await eachEntry(this.#space, recordingsPartitionOf(site), (sortKey) => {
      const owner = sortKey.slice(0, sortKey.indexOf('/'))
      const isAbandoned = startMsOf(recording) - startMsOf(owner) > RECORDING_MS_MAX
      if (owner === recording) files += 1
      if (owner === recording || isAbandoned) deletes.push({ kind: 'delete', sortKey })
    })
    if (!read.ok) return read
    await this.#write(recordingsPartitionOf(site), deletes)
    return ok(files)
  }

  /** Records that these files have been exported to the site. */
  markSent(site: string, files: ReadonlyMap<string, Sent>): Promise<Result<void, Refusal>> {
    const operations = [...files].map(([name, sent]) => {
      return { kind: 'put', sortKey: SENT + name, value: utf8(JSON.stringify(sent)) } as const
    })
    return this.#write(partitionOf(site), operations)
  }

  /** Makes files due again. Their records stay, since a withdrawal needs the exported digest. */
  markUnsent(site: string, files: ReadonlyMap<string, Sent>): Promise<Result<void, Refusal>> {
    const records = [...files].map(([name, sent]) => [name, { ...sent, round: NO_ROUND }] as const)
    return this.markSent(site, new Map(records))
  }

  /** Starts a new export round, in which all files are sent again. */
  async sendAgain(site: string): Promise<Result<void, Refusal>> {
    const state = await this.read(site)
    return state.ok ? this.#setRound(site, state.value.round + 1) : state
  }

  async #setRound(site: string, round: number): Promise<Result<void, Refusal>> {
    const value = utf8(JSON.stringify({ round }))
    const requestId = this.#newRequestId()
    const operations = [{ kind: 'put', sortKey: site, value } as const]
    const written = await this.#space.write(SITES, operations, { requestId })
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  async #writeWanted(
    site: string,
    recording: string,
    names: readonly string[],
  ): Promise<Result<void, Refusal>> {
    const value = utf8('')
    const puts = (prefix: string) =>
      names.map((name) => ({ kind: 'put', sortKey: prefix + name, value }) as const)
    const [wanted, counted] = await Promise.all([
      this.#write(partitionOf(site), puts(WANTED)),
      this.#write(recordingsPartitionOf(site), puts(`${recording}/`)),
    ])
    return wanted.ok ? counted : wanted
  }

  async #write(
    partitionKey: string,
    operations: readonly MapOperation[],
  ): Promise<Result<void, Refusal>> {
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const slice = operations.slice(at, at + OPERATIONS_MAX)
      const requestId = this.#newRequestId()
      const written = await this.#space.write(partitionKey, slice, { requestId })
      if (!written.ok) return err(storeRefusal(written.error))
    }
    return ok(undefined)
  }

  async #unknownSiteError(site: string): Promise<Result<never, Refusal>> {
    const names = await this.names()
    const siteList =
      names.ok && names.value.length > 0 ? `Known sites: ${names.value.join(', ')}. ` : ''
    const detail = `There is no site '${site}'. ${siteList}To create the site, record a build: aether mirror record ${shellWord(site)} -- mvn verify`
    return err(refusal('not-found', detail))
  }
}

/** The files that one recorded build has requested from this node. */
class Recording {
  readonly #write: (names: readonly string[]) => Promise<Result<void, Refusal>>
  readonly #writesByName = new Map<string, Promise<Result<void, Refusal>>>()
  readonly #writeMutex = new Mutex()
  #nextBatch:
    | { readonly names: string[]; readonly written: Promise<Result<void, Refusal>> }
    | undefined

  constructor(write: (names: readonly string[]) => Promise<Result<void, Refusal>>) {
    this.#write = write
  }

  note(name: string): Promise<Result<void, Refusal>> {
    const earlierWrite = this.#writesByName.get(name)
    if (earlierWrite !== undefined) return earlierWrite
    const batch = this.#nextBatch ?? this.#startBatch()
    batch.names.push(name)
    const written = batch.written.then((result) => {
      if (!result.ok) this.#writesByName.delete(name)
      return result
    })
    this.#writesByName.set(name, written)
    return written
  }

  forget(name: string): void {
    this.#writesByName.delete(name)
  }

  #startBatch() {
    const names: string[] = []
    const written = this.#writeMutex.run(() => {
      this.#nextBatch = undefined
      return this.#write(names)
    })
    this.#nextBatch = { names, written }
    return this.#nextBatch
  }
}

const WANTED = 'want:'
const SENT = 'sent:'

function partitionOf(site: string): string {
  return `site/${site}`
}

/**
 * Returns the partition key that lists the files of unfinished recordings, as `<recording>/<name>`.
 */
function recordingsPartitionOf(site: string): string {
  return `runs/${site}`
}

/**
 * Hex digits that distinguish recordings that start in the same millisecond. With the longest site
 * name, they fill the 63 characters of a token name.
 */
const NAME_HASH_DIGITS = 6

/**
 * Returns the name of a recording, which is also the name of its token. The time comes last, where
 * `startMsOf` reads it.
 */
export function recordingName(site: string, startMs: number, requestId: RequestId): string {
  const hash = sha256Hex(requestId).slice(0, NAME_HASH_DIGITS)
  return `record-${site}-${hash}-${startMs.toString(36)}`
}

function startMsOf(recording: string): number {
  return Number.parseInt(recording.slice(recording.lastIndexOf('-') + 1), 36)
}

/** Visits all entries of a partition key in order. */
export async function eachEntry(
  space: MapSpace,
  partitionKey: string,
  visit: (sortKey: string, value: Uint8Array) => void,
): Promise<Result<void, Refusal>> {
  for await (const page of scanPages(space, partitionKey)) {
    if (!page.ok) return err(storeRefusal(page.error))
    for (const { sortKey, value } of page.value) visit(sortKey, value)
  }
  return ok(undefined)
}

/** Splits a file name into its repository and path. */
export function parseName(name: string): { readonly repository: string; readonly path: string } {
  const slash = name.indexOf('/')
  return { repository: name.slice(0, slash), path: name.slice(slash + 1) }
}
