import { ok } from '../../base/result.ts'
import type { MetadataPath } from '../model/layout.ts'
import type { ProxyRepository, Repository } from '../repositories/repository.ts'
import { isKnownToLack, type KnownAbsenceParts } from './known-absence.ts'
import type { ListingResult, UpstreamMetadata } from './upstream-metadata.ts'

type ListReadsParts = KnownAbsenceParts & { readonly metadata: UpstreamMetadata }

type ListRequest = { readonly repository: Repository; readonly layout: MetadataPath }

/**
 * Reads each upstream's `maven-metadata.xml` at most once for one request. A failing member that is
 * known to lack the file is ignored, as in `UpstreamSearch`.
 */
export class ListReads {
  readonly #parts: ListReadsParts
  readonly #request: ListRequest
  readonly #reads = new Map<ProxyRepository, Promise<ListingResult>>()
  readonly #ignored = new Set<ProxyRepository>()

  constructor(parts: ListReadsParts, request: ListRequest) {
    this.#parts = parts
    this.#request = request
  }

  read(proxy: ProxyRepository): Promise<ListingResult> {
    const reading = this.#reads.get(proxy) ?? this.#read(proxy)
    this.#reads.set(proxy, reading)
    return reading
  }

  isIgnored(proxy: ProxyRepository): boolean {
    return this.#ignored.has(proxy)
  }

  async #read(proxy: ProxyRepository): Promise<ListingResult> {
    const { copies, metadata } = this.#parts
    const { layout } = this.#request
    const isAvoided =
      copies.isPaused(proxy, layout) || (await copies.isLoginRejected(proxy, layout))
    if (isAvoided && (await this.#ignoreIfLacking(proxy))) {
      // A cached list stays in use during an outage, even after a 404.
      return metadata.readCopy(proxy, layout)
    }
    const listing = await metadata.read(proxy, layout)
    if (listing.ok || !listing.error.isUpstreamDown) return listing
    return (await this.#ignoreIfLacking(proxy)) ? ok(undefined) : listing
  }

  async #ignoreIfLacking(proxy: ProxyRepository): Promise<boolean> {
    const isLacking = await isKnownToLack(this.#parts, this.#request, proxy)
    if (isLacking) this.#ignored.add(proxy)
    return isLacking
  }
}
