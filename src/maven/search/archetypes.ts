/** Builds a repository's archetype catalog from its hosted archetypes and its members' catalogs. */
import { boundedMap } from '../../base/bounded-map.ts'
import { concat, utf8 } from '../../base/bytes.ts'
import { ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import type { Principal } from '../../slice/index.ts'
import {
  ARCHETYPE_CATALOG,
  type Archetype,
  CATALOG_END,
  CATALOG_START,
  CatalogParser,
  renderArchetype,
} from '../model/archetype-catalog.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { formatGa } from '../model/coordinates.ts'
import type { OtherPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { Scope } from '../policy/access/scope.ts'
import type { Generated } from '../read/metadata-reader.ts'
import type { Reader } from '../read/reader.ts'
import { hostedOf, membersOf, type Repository } from '../repositories/repository.ts'
import { forEachPiece } from '../store/content.ts'
import type { FoundFile } from '../store/found-file.ts'
import { ARCHETYPE_TERM, scanPostings } from './index-store.ts'
import type { SearchParts } from './search.ts'

export type FoundCatalog =
  | { readonly kind: 'merged'; readonly file: Generated }
  /** There is nothing to merge, so the file of `holder` is served unchanged. */
  | { readonly kind: 'stored'; readonly holder: Repository }

type ArchetypesParts = {
  readonly search: SearchParts
  readonly reader: Reader
  readonly sleep: (ms: number) => Promise<void>
}

type StoredCatalog = { readonly holder: Repository; readonly file: FoundFile }

const LAYOUT: OtherPath = {
  kind: 'other',
  path: ARCHETYPE_CATALOG,
  artifactDirectory: '',
  version: undefined,
}

/**
 * Maximum size of a member's catalog. Catalogs are merged in memory, so a larger one is left out.
 */
const CATALOG_BYTES_MAX = 64 * 1_024 * 1_024

/**
 * Bytes that are parsed before yielding to other requests. Parsing them takes a few milliseconds.
 */
const SLICE_BYTES = 64 * 1_024

/** Maximum number of cached catalogs. IDE project wizards request them from only a few groups. */
const CACHED_MAX = 8

export class Archetypes {
  readonly #parts: ArchetypesParts
  readonly #merges = new SingleFlight<Result<Generated, Refusal>>()
  /**
   * Merged catalogs, cached for the checksum request that follows a download. The references are
   * weak, since catalogs are large.
   */
  readonly #merged = boundedMap<string, WeakRef<Generated>>(CACHED_MAX)

  constructor(parts: ArchetypesParts) {
    this.#parts = parts
  }

  /**
   * Returns a repository's catalog. A failing upstream is left out, unless there is no other
   * source.
   */
  async catalog(
    repository: Repository,
    principal: Principal,
  ): Promise<Result<FoundCatalog, Refusal>> {
    if (repository.type === 'proxy') return ok({ kind: 'stored', holder: repository })
    const hosted = await this.#hostedArchetypes(repository, principal)
    if (!hosted.ok) return hosted
    const stored: StoredCatalog[] = []
    let upstreamFailure: Result<never, Refusal> | undefined
    for (const { holder, found } of await this.#readMembers(repository)) {
      if (found.ok) {
        stored.push({ holder, file: found.value })
        continue
      }
      if (found.error.kind === 'not-found') continue
      const isHostedMember = hostedOf(holder).length > 0
      if (isHostedMember) return found
      upstreamFailure ??= found
    }
    if (hosted.value.length === 0 && stored.length <= 1) {
      const [only] = stored
      if (only === undefined && upstreamFailure !== undefined) return upstreamFailure
      return ok({ kind: 'stored', holder: only?.holder ?? repository })
    }
    const file = await this.#cachedMerge(hosted.value, stored)
    return file.ok ? ok({ kind: 'merged', file: file.value }) : file
  }

  #readMembers(repository: Repository) {
    const reads = membersOf(repository).map(async (member) => {
      const holder = { type: 'group', name: repository.name, members: [member] } as const
      return { holder, found: await this.#parts.reader.file(holder, LAYOUT) }
    })
    return Promise.all(reads)
  }

  /** Returns the hosted versions that are indexed as archetypes and are listed in the metadata. */
  async #hostedArchetypes(
    repository: Repository,
    principal: Principal,
  ): Promise<Result<readonly Archetype[], Refusal>> {
    const { search, reader } = this.#parts
    const members = hostedOf(repository)
    if (members.length === 0) return ok([])
    await search.refresh()
    const scope = new Scope(principal, members)
    const indexed = new Map<string, Map<string, string>>()
    for await (const posting of scanPostings(search.space, `${ARCHETYPE_TERM}:`)) {
      if (!posting.ok) return posting
      if (!scope.sees(posting.value)) continue
      const { artifactDirectory, detail: version, value: description } = posting.value
      const descriptions = indexed.get(artifactDirectory) ?? new Map()
      descriptions.set(version, description)
      indexed.set(artifactDirectory, descriptions)
    }
    const archetypes: Archetype[] = []
    for (const [artifactDirectory, descriptions] of indexed) {
      const ids = idsOf(artifactDirectory)
      const visible = scope.membersFor(artifactDirectory)
      const group = { type: 'group', name: repository.name, members: visible } as const
      const listed = await reader.versions(group, ids)
      if (!listed.ok) return listed
      for (const version of listed.value.filter((each) => descriptions.has(each))) {
        archetypes.push({ ...ids, version, description: descriptions.get(version) ?? '' })
      }
    }
    return ok(archetypes)
  }

  #cachedMerge(
    hosted: readonly Archetype[],
    stored: readonly StoredCatalog[],
  ): Promise<Result<Generated, Refusal>> {
    const key = JSON.stringify([hosted, stored.map(({ file }) => file.stored.record.sums.sha256)])
    return this.#merges.run(key, async () => {
      const cached = this.#merged.get(key)?.deref()
      if (cached !== undefined) return ok(cached)
      const merged = await this.#merge(hosted, stored)
      if (merged.ok) this.#merged.set(key, new WeakRef(merged.value))
      return merged
    })
  }

  /**
   * Merges the hosted archetypes with the stored catalogs. A stored catalog cannot add versions to
   * a hosted archetype, because builds could not download them.
   */
  async #merge(
    hosted: readonly Archetype[],
    stored: readonly StoredCatalog[],
  ): Promise<Result<Generated, Refusal>> {
    const nameOf = ({ groupId = '', artifactId = '' }: Archetype) =>
      formatGa({ groupId, artifactId })
    const hostedArtifacts = new Set(hosted.map(nameOf))
    const seen = new Set<string>()
    const renderUnseen = (archetypes: readonly Archetype[]) => {
      const entries: string[] = []
      for (const archetype of archetypes) {
        const artifact = nameOf(archetype)
        const name = `${artifact}:${archetype.version}`
        if (hostedArtifacts.has(artifact) || seen.has(name)) continue
        seen.add(name)
        entries.push(renderArchetype(archetype))
      }
      return entries.join('')
    }
    const pieces = [utf8(CATALOG_START + hosted.map(renderArchetype).join(''))]
    for (const { file } of stored) {
      const read = await this.#parse(file, (archetypes) => {
        pieces.push(utf8(renderUnseen(archetypes)))
      })
      if (!read.ok) return read
    }
    return ok({ bytes: concat([...pieces, utf8(CATALOG_END)]) })
  }

  async #parse(
    file: FoundFile,
    visit: (archetypes: readonly Archetype[]) => void,
  ): Promise<Result<void, Refusal>> {
    const { search, reader, sleep } = this.#parts
    if (file.stored.record.sizeBytes > CATALOG_BYTES_MAX) return ok(undefined)
    const source = await reader.source(file)
    if (!source.ok) return source
    const parser = new CatalogParser()
    return forEachPiece(search.store.blobs, source.value, async (piece) => {
      for (let at = 0; at < piece.length; at += SLICE_BYTES) {
        visit(parser.write(piece.subarray(at, at + SLICE_BYTES)))
        await sleep(0)
      }
    })
  }
}
