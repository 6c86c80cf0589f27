import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import type { Principal } from '../../slice/index.ts'
import { isValidGav } from '../dependencies/pom-source.ts'
import { artifactPath, type Gav } from '../model/coordinates.ts'
import { type ArtifactPath, isRelease, parseLayout } from '../model/layout.ts'
import { findReadableForFile } from '../policy/access/readable.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { readStart } from '../proxy/explanation.ts'
import type { Ownership } from '../proxy/ownership.ts'
import type { UpstreamCopies } from '../proxy/upstream-copies.ts'
import { settingsKeyOf } from '../proxy/upstream-keys.ts'
import { MemberSearch } from '../read/member-search.ts'
import { type ProxyRepository, proxiesOf, type Repositories } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import type { LocationIndex } from '../store/location-index.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { BuildTool } from './pom-walk.ts'

export type UpstreamPomsParts = {
  readonly store: ArtifactStore
  readonly locations: LocationIndex
  readonly repositories: Repositories
  readonly policy: DownloadPolicy
  readonly ownership: Ownership
  readonly copies: UpstreamCopies
  readonly sleep: (ms: number) => Promise<void>
}

/** A build, as far as its requests identify it, and the proxy that has fetched a POM for it. */
export type Build = {
  readonly principal: Principal
  readonly tool: BuildTool | undefined
  /** The name of the repository from which the build resolves. */
  readonly repository: string
  readonly proxy: ProxyRepository
}

/**
 * Supplies the POMs that one upstream has served, and guesses the others if the build's own request
 * could reach that upstream. It reads no other POM, so the upstream learns no name from a guess.
 */
export class UpstreamPoms {
  readonly #parts: UpstreamPomsParts
  readonly #build: Build
  readonly #members: MemberSearch
  #isClosed = false

  constructor(parts: UpstreamPomsParts, build: Build) {
    this.#parts = parts
    this.#build = build
    this.#members = new MemberSearch(parts)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  close(): void {
    this.#isClosed = true
  }

  async pom(gav: Gav): Promise<Uint8Array | undefined> {
    const layout = layoutOf(gav)
    if (layout === undefined) return undefined
    const { copies, sleep } = this.#parts
    const bytes =
      (await this.#readFetched(layout)) ??
      (await copies.guess(this.#build.proxy, layout, () => this.#mayGuess(layout))) ??
      // The build may have overtaken the guess.
      (await this.#readFetched(layout))
    // Requests are served before the caller parses the POM.
    await sleep(0)
    return bytes
  }

  /** Guesses another file of a version whose POM `pom` has returned. */
  async guessBesidePom(gav: Gav, extension: string): Promise<void> {
    const layout = layoutOf(gav, extension)
    if (layout === undefined) return
    await this.#parts.copies.guess(this.#build.proxy, layout, () => this.#mayGuess(layout))
  }

  /** Reports whether this node's replica shows a copy in the proxy. */
  async isStored(gav: Gav): Promise<boolean> {
    const layout = layoutOf(gav)
    if (layout === undefined || this.#isClosed) return false
    const copy = await this.#parts.store.localFile(recordKeyOf(this.#build.proxy.name, layout))
    return copy !== undefined
  }

  /** Reads a POM that is arriving from the upstream, or that came from it and is stored. */
  async #readFetched(layout: ArtifactPath): Promise<Uint8Array | undefined> {
    const { store, copies, policy } = this.#parts
    const { proxy } = this.#build
    const arriving = await copies.arriving(proxy, layout)
    if (this.#isClosed || policy.checkBlocks(layout) !== undefined) return undefined
    if (arriving !== undefined) {
      const { body, sizeBytes, redirectedTo } = arriving
      if (redirectedTo !== undefined || sizeBytes > POM_BYTES_MAX) return undefined
      return readStart(body.read({ start: 0, end: sizeBytes }), sizeBytes).catch(() => undefined)
    }
    const place = recordKeyOf(proxy.name, layout)
    const found = await store.file(place)
    if (!found.ok || found.value === undefined) return undefined
    const { origin, sizeBytes } = found.value.record
    const isFromUpstream = origin?.url === proxy.url && origin.redirectedTo === undefined
    if (!isFromUpstream || sizeBytes > POM_BYTES_MAX) return undefined
    const source = await store.readSource(place, found.value)
    const bytes = source.ok ? await readContent(store.blobs, source.value) : source
    return bytes.ok ? bytes.value : undefined
  }

  /** Applies the checks that precede a fetch. A change of the proxy's settings fails them. */
  async #mayGuess(layout: ArtifactPath): Promise<boolean> {
    const { repositories, policy, ownership } = this.#parts
    const { principal, repository, proxy } = this.#build
    const readable = findReadableForFile(repositories, principal, repository, layout)
    if (this.#isClosed || !readable.ok) return false
    const upstreams = proxiesOf(readable.value)
    const current = upstreams.find((each) => settingsKeyOf(each) === settingsKeyOf(proxy))
    if (current === undefined) return false
    if (policy.checkBlocks(layout) ?? policy.checkBeforeFetch(current, layout)) return false
    const verdict = await ownership.judge(upstreams, layout, { mayWait: false })
    if (!verdict.ok || !verdict.value.queried.includes(current)) return false
    const stored = await this.#members.findLikely(readable.value, layout)
    return stored.ok && stored.value === undefined
  }
}

/** Returns the path of a release's file, or undefined for a SNAPSHOT, a range or an invalid name. */
function layoutOf(
  { groupId, artifactId, version }: Gav,
  extension = 'pom',
): ArtifactPath | undefined {
  const gav = { groupId, artifactId, version }
  if (!isValidGav(gav)) return undefined
  const layout = parseLayout(artifactPath({ ...gav, extension }))
  return isRelease(layout) ? layout : undefined
}
