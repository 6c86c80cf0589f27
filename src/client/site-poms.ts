import { listWanted, PROJECT_LINES_MAX } from '../api-types/mirror.ts'
import { Semaphore } from '../base/semaphore.ts'
import {
  artifactPath,
  type Gav,
  METADATA_FILE,
  type PomSource,
  parseMetadataHint,
} from '../maven/index.ts'
import { callRepository } from './api.ts'
import type { Failure } from './failure.ts'
import type { Server } from './server.ts'

/** Concurrent reads, few enough to leave the server to builds. */
const READS_MAX = 4

/** Asks the server inside an air gap what it has, without adding to its wanted list. */
export class SitePoms implements PomSource {
  /** The first failed request. After it, all results are meaningless. */
  failure: Failure | undefined
  readonly #server: Server
  readonly #repository: string
  readonly #onRead: (files: number) => void
  readonly #semaphore = new Semaphore(READS_MAX, Number.POSITIVE_INFINITY)
  #files = 0

  constructor(server: Server, repository: string, onRead: (files: number) => void) {
    this.#server = server
    this.#repository = repository
    this.#onRead = onRead
  }

  /** Returns the lines that the site lacks. Those in or below `groups` may be held back. */
  async check(all: readonly string[], groups: readonly string[] = []) {
    const wanted: string[] = []
    const heldBack: string[] = []
    for (let at = 0; at < all.length && this.failure === undefined; at += PROJECT_LINES_MAX) {
      const lines = all.slice(at, at + PROJECT_LINES_MAX)
      const project = { repository: this.#repository, lines, groups }
      const checked = await callRepository(this.#server, listWanted, { project })
      if (!checked.ok) this.failure ??= checked.error
      else {
        wanted.push(...checked.value.wanted)
        heldBack.push(...(checked.value.heldBack ?? []))
      }
    }
    return { wanted, heldBack }
  }

  /** Returns the unblocked versions that a bundle has brought through a proxy. */
  async bundled(all: readonly string[]): Promise<readonly string[]> {
    const bundled: string[] = []
    for (let at = 0; at < all.length && this.failure === undefined; at += PROJECT_LINES_MAX) {
      const present = all.slice(at, at + PROJECT_LINES_MAX)
      const project = { repository: this.#repository, lines: [], groups: [], present }
      const checked = await callRepository(this.#server, listWanted, { project })
      if (!checked.ok) this.failure ??= checked.error
      else bundled.push(...(checked.value.bundled ?? []))
    }
    return bundled
  }

  pom({ groupId, artifactId, version }: Gav): Promise<Uint8Array | undefined> {
    return this.#semaphore.run(async () => {
      const { wanted, heldBack } = await this.check([`${groupId}:${artifactId}:pom:${version}`])
      if (wanted.length + heldBack.length > 0) return undefined
      return this.#read(artifactPath({ groupId, artifactId, version, extension: 'pom' }))
    })
  }

  async versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    const bytes = await this.#read(`${groupId.replaceAll('.', '/')}/${artifactId}/${METADATA_FILE}`)
    const metadata = bytes && parseMetadataHint(bytes)
    return metadata?.ok ? metadata.value.versions : []
  }

  async #read(path: string): Promise<Uint8Array | undefined> {
    if (this.failure !== undefined) return undefined
    const read = await this.#server.read(this.#server.urlOf(this.#repository, path))
    this.#onRead(++this.#files)
    if (read.ok) return read.value
    if (read.error.statusCode !== 403) this.failure ??= read.error
    return undefined
  }
}
