import { boundedMap } from '../../base/bounded-map.ts'
import { text, utf8 } from '../../base/bytes.ts'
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

/** What a closed site was sent under a name. */
export type Sent = {
  readonly sha256: Digest
  /** The round of the site in which it was sent. */
  readonly round: number
  /** A part has withdrawn the file. */
  readonly isWithdrawn?: true
}

/** A site with what it needs and has: names like `public/org/lib/lib/1.0/lib-1.0.jar`. */
export type Site = {
  readonly round: number
  readonly wanted: readonly string[]
  readonly sent: ReadonlyMap<string, Sent>
}

/** Ten times what the builds of a large company use. */
const SITE_FILES_MAX = 200_000

/** Recordings whose files are remembered, so that each file is noted once. */
const RECORDINGS_MAX = 16

/** No build runs for a week, so its command was killed. */
const RECORDING_MS_MAX = 7 * 86_400_000

const SITES = 'sites'

/**
 * The closed sites: what recorded builds have used, and what was sent. In the map, so that all
 * nodes note for one recording. Kept by whoever fills bundles; the sites themselves know nothing of
 * it.
 */
export class SiteStore {
  readonly #space: MapSpace
  readonly #newRequestId: () => RequestId
  readonly #recordings = boundedMap<string, Recording>(RECORDINGS_MAX)

  constructor({ map, newRequestId }: SiteStoreParts) {
    this.#space = map.space('mirror')
    this.#newRequestId = newRequestId
  }

  /** Makes the site known, so that builds can be recorded for it. */
  async open(site: string): Promise<Result<void, Refusal>> {
    const found = await this.#space.get(SITES, site)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return this.#setRound(site, 1)
    const known = await this.read(site)
    if (!known.ok || known.value.wanted.length < SITE_FILES_MAX)
      return known.ok ? ok(undefined) : known
    const detail =
      `The site '${site}' has ${known.value.wanted.length} files, ` +
      `and the limit is ${SITE_FILES_MAX}. Use another site name to record more builds.`
    return err(refusal('policy', detail))
  }

  /**
   * Notes that a recorded build needs this file; durable when it resolves. Notes that come while
   * one is being written are written together.
   */
  note(site: string, recording: string, name: string): Promise<Result<void, Refusal>> {
    let known = this.#recordings.get(recording)
    if (known === undefined) {
      known = new Recording((names) => this.#want(site, recording, names))
      this.#recordings.set(recording, known)
    }
    return known.note(name)
  }

  async read(site: string): Promise<Result<Site, Refusal>> {
    const found = await this.#space.get(SITES, site)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return this.#unknown(site)
    const { round } = JSON.parse(text(found.value.value)) as { readonly round: number }
    const wanted: string[] = []
    const sent = new Map<string, Sent>()
    const read = await eachEntry(this.#space, partitionOf(site), (sortKey, value) => {
      if (sortKey.startsWith(WANTED)) wanted.push(sortKey.slice(WANTED.length))
      else sent.set(sortKey.slice(SENT.length), JSON.parse(text(value)) as Sent)
    })
    return read.ok ? ok({ round, wanted, sent }) : read
  }

  /** The names of all sites, ascending. */
  async names(): Promise<Result<readonly string[], Refusal>> {
    const names: string[] = []
    const read = await eachEntry(this.#space, SITES, (name) => names.push(name))
    return read.ok ? ok(names) : read
  }

  /** Takes a note back: there was no such file. */
  async drop(site: string, recording: string, name: string): Promise<void> {
    this.#recordings.get(recording)?.forget(name)
    await Promise.all([
      this.#write(partitionOf(site), [{ kind: 'delete', sortKey: WANTED + name }]),
      this.#write(runsOf(site), [{ kind: 'delete', sortKey: `${recording}/${name}` }]),
    ])
  }

  /** Counts the files of a recording and forgets that list, with those of abandoned recordings. */
  async end(site: string, recording: string): Promise<Result<number, Refusal>> {
    let files = 0
    const ended: MapOperation[] = []
    const read = await eachEntry(this.#space, runsOf(site), (sortKey) => {
      const owner = sortKey.slice(0, sortKey.indexOf('/'))
      const isAbandoned = startMsOf(recording) - startMsOf(owner) > RECORDING_MS_MAX
      if (owner === recording) files += 1
      if (owner === recording || isAbandoned) ended.push({ kind: 'delete', sortKey })
    })
    if (!read.ok) return read
    await this.#write(runsOf(site), ended)
    return ok(files)
  }

  /** Notes what is on its way to the site. */
  send(site: string, files: ReadonlyMap<string, Sent>): Promise<Result<void, Refusal>> {
    const operations = [...files].map(([name, sent]) => {
      return { kind: 'put', sortKey: SENT + name, value: utf8(JSON.stringify(sent)) } as const
    })
    return this.#write(partitionOf(site), operations)
  }

  /** Begins a new round: everything has to be sent again. */
  async sendAgain(site: string): Promise<Result<void, Refusal>> {
    const known = await this.read(site)
    return known.ok ? this.#setRound(site, known.value.round + 1) : known
  }

  async #setRound(site: string, round: number): Promise<Result<void, Refusal>> {
    const value = utf8(JSON.stringify({ round }))
    const requestId = this.#newRequestId()
    const operations = [{ kind: 'put', sortKey: site, value } as const]
    const written = await this.#space.write(SITES, operations, { requestId })
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  async #want(
    site: string,
    recording: string,
    names: readonly string[],
  ): Promise<Result<void, Refusal>> {
    const value = utf8('')
    const puts = (prefix: string) =>
      names.map((name) => ({ kind: 'put', sortKey: prefix + name, value }) as const)
    const [wanted, counted] = await Promise.all([
      this.#write(partitionOf(site), puts(WANTED)),
      this.#write(runsOf(site), puts(`${recording}/`)),
    ])
    return wanted.ok ? counted : wanted
  }

  async #write(
    partitionKey: string,
    operations: readonly MapOperation[],
  ): Promise<Result<void, Refusal>> {
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const some = operations.slice(at, at + OPERATIONS_MAX)
      const requestId = this.#newRequestId()
      const written = await this.#space.write(partitionKey, some, { requestId })
      if (!written.ok) return err(storeRefusal(written.error))
    }
    return ok(undefined)
  }

  async #unknown(site: string): Promise<Result<never, Refusal>> {
    const names = await this.names()
    const known =
      names.ok && names.value.length > 0 ? `Known sites: ${names.value.join(', ')}. ` : ''
    const detail = `There is no site '${site}'. ${known}To create the site, record a build: aether mirror record ${shellWord(site)} -- mvn verify`
    return err(refusal('not-found', detail))
  }
}

/** The files that one recorded build has asked this node for. */
class Recording {
  readonly #write: (names: readonly string[]) => Promise<Result<void, Refusal>>
  readonly #noted = new Map<string, Promise<Result<void, Refusal>>>()
  readonly #writes = new Mutex()
  #next: { readonly names: string[]; readonly written: Promise<Result<void, Refusal>> } | undefined

  constructor(write: (names: readonly string[]) => Promise<Result<void, Refusal>>) {
    this.#write = write
  }

  note(name: string): Promise<Result<void, Refusal>> {
    const known = this.#noted.get(name)
    if (known !== undefined) return known
    const batch = this.#next ?? this.#begin()
    batch.names.push(name)
    const written = batch.written.then((result) => {
      if (!result.ok) this.#noted.delete(name)
      return result
    })
    this.#noted.set(name, written)
    return written
  }

  forget(name: string): void {
    this.#noted.delete(name)
  }

  #begin() {
    const names: string[] = []
    const written = this.#writes.run(() => {
      this.#next = undefined
      return this.#write(names)
    })
    this.#next = { names, written }
    return this.#next
  }
}

const WANTED = 'want:'
const SENT = 'sent:'

function partitionOf(site: string): string {
  return `site/${site}`
}

/** The files of each recording that has not ended, as `<recording>/<name>`. */
function runsOf(site: string): string {
  return `runs/${site}`
}

/** The name of a recording and of its token. */
export function recordingName(site: string, startMs: number): string {
  return `record-${site}-${startMs.toString(36)}`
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

/** The two parts of a wanted or sent name. */
export function parseName(name: string): { readonly repository: string; readonly path: string } {
  const slash = name.indexOf('/')
  return { repository: name.slice(0, slash), path: name.slice(slash + 1) }
}
