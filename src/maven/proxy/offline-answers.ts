import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { formatGav } from '../model/coordinates.ts'
import { type ArtifactFacts, type FileFact, isMainFile } from '../model/file-fact.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { type Metadata, mergeMetadata } from '../model/metadata/metadata.ts'
import { isPom, resolvableVersions } from '../model/metadata/resolvable-versions.ts'
import { SnapshotBuilds } from '../model/metadata/snapshot-builds.ts'
import { parsePom } from '../model/pom.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { type CopyRecord, isFetched } from '../policy/private-groups.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { reasonNotToRequest } from '../repositories/upstream-policy.ts'
import { readContent } from '../store/content.ts'
import type { FactSource } from '../store/facts.ts'
import {
  type PartitionKey,
  partitionKeyOf,
  type RecordKey,
  recordKeyOf,
} from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import { ABSENT, COPIED, type FetchOutcome } from './fetch-outcome.ts'

type OfflineParts = { readonly store: ArtifactStore; readonly facts: FactSource }

/** The partition key of the paths that bundles have declared not to exist. */
const ABSENT_PARTITION_KEY = 'absent'

/** Responds on behalf of the upstream of an offline proxy repository. */
export class OfflineAnswers {
  readonly #parts: OfflineParts
  /** An artifact's files with their POM packagings, cached until its facts change. */
  readonly #filesWithPackaging = new WeakMap<ArtifactFacts, readonly FileFact[]>()

  constructor(parts: OfflineParts) {
    this.#parts = parts
  }

  /**
   * Returns `copied` if the file is cached. Fails with `withheld` if the file's whole version, its
   * main file or the POM of a bundled file is not cached, unless a bundle has declared the path
   * absent: clients cache a 404 for a day, and would miss the file after the next import. Any other
   * file is `absent`.
   */
  async lookUp(
    { name }: ProxyRepository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FetchOutcome, Refusal>> {
    if (layout.kind === 'other') return ABSENT
    const artifactFacts = await this.#parts.facts.of(name, layout.artifactDirectory)
    if (!artifactFacts.ok) return artifactFacts
    const files = artifactFacts.value.files.filter(
      ({ baseVersion }) => baseVersion === layout.baseVersion,
    )
    if (files.some(({ path }) => path === layout.path)) return COPIED
    const mayArrive = await this.#mayArrive(name, layout, files)
    if (!mayArrive.ok) return mayArrive
    if (!mayArrive.value) return ABSENT
    const isAbsent = await isDeclaredAbsent(this.#parts.store, layout.path)
    if (!isAbsent.ok) return isAbsent
    if (isAbsent.value) return ABSENT
    const partState = files.some(isPom) ? 'Only the POM is cached' : 'The POM is not cached'
    const cacheState = files.length === 0 ? 'No files are cached' : partState
    const detail = `'${name}' is offline. ${cacheState} for ${formatGav(layout.coordinates)}. To list what to import: aether mirror wanted`
    return err({ kind: 'withheld', detail, summary: 'offline, see aether mirror wanted' })
  }

  /** Returns the error of the first offline proxy whose upstream may have the file. */
  async findRefusal(
    proxies: readonly ProxyRepository[],
    layout: ArtifactPath | OtherPath,
  ): Promise<Refusal | undefined> {
    for (const proxy of proxies) {
      if (!proxy.offline || reasonNotToRequest(proxy, layout) !== undefined) continue
      const found = await this.lookUp(proxy, layout)
      if (!found.ok) return found.error
    }
    return undefined
  }

  async #mayArrive(
    repository: string,
    layout: ArtifactPath,
    files: readonly FileFact[],
  ): Promise<Result<boolean, Refusal>> {
    if (files.length === 0) return ok(true)
    if (files.some(isPom)) return this.#isMainFileMissing(repository, layout, files)
    const { artifactDirectory, coordinates } = layout
    if (coordinates.extension !== 'pom' || coordinates.classifier !== undefined) return ok(false)
    // After a 404 for the POM, Maven would use the jar without its dependencies.
    for (const { path } of files) {
      const found = await this.#parts.store.file(
        recordKeyOf(repository, { artifactDirectory, path }),
      )
      if (!found.ok) return found
      if (found.value && isFromBundle(found.value.record)) return ok(true)
    }
    return ok(false)
  }

  /**
   * Reports whether the request is for the main file of a version that needs one, but has only its
   * POM cached. Builds read only the POM of a version that loses a conflict, so its jar may arrive
   * with a later import.
   */
  async #isMainFileMissing(
    repository: string,
    { artifactDirectory, coordinates }: ArtifactPath,
    files: readonly FileFact[],
  ): Promise<Result<boolean, Refusal>> {
    const pom = files.find(isPom)
    if (!pom || !isMainFile(coordinates) || files.some(isMainFile)) return ok(false)
    const packaging = await this.#readPackaging(
      recordKeyOf(repository, { artifactDirectory, path: pom.path }),
    )
    return packaging.ok ? ok(packaging.value !== 'pom') : packaging
  }

  /**
   * Returns metadata with only the cached versions, so that ranges resolve to available versions.
   */
  async metadata(
    { name }: ProxyRepository,
    { level, artifactDirectory }: MetadataPath,
    copy: Metadata | undefined,
  ): Promise<Result<Metadata | undefined, Refusal>> {
    const facts = await this.#parts.facts.of(name, artifactDirectory)
    if (!facts.ok) return facts
    if (level.kind === 'version') {
      return ok(new SnapshotBuilds({ files: facts.value.files, marks: [] }, level).metadata ?? copy)
    }
    const files = await this.#withPackagings(partitionKeyOf(name, artifactDirectory), facts.value)
    if (!files.ok) return files
    const versions = resolvableVersions(files.value, copy?.versions ?? [])
    const listed = { versions, snapshotVersions: [], plugins: copy?.plugins ?? [] }
    if (level.artifact === undefined || versions.length === 0) {
      return ok(copy === undefined ? undefined : listed)
    }
    return ok(mergeMetadata([{ ...level.artifact, ...listed }]))
  }

  /** Adds the packaging to POMs without a main file. Records of fetched POMs do not store it. */
  async #withPackagings(
    partitionKey: PartitionKey,
    facts: ArtifactFacts,
  ): Promise<Result<readonly FileFact[], Refusal>> {
    const cached = this.#filesWithPackaging.get(facts)
    if (cached !== undefined) return ok(cached)
    const versionsWithMainFile = new Set(
      facts.files.filter(isMainFile).map(({ baseVersion }) => baseVersion),
    )
    const files: FileFact[] = []
    for (const file of facts.files) {
      const isPomOnly = isPom(file) && !versionsWithMainFile.has(file.baseVersion)
      const place = { partitionKey, path: file.path }
      const packaging = isPomOnly ? await this.#readPackaging(place) : ok(file.packaging)
      if (!packaging.ok) return packaging
      files.push({ ...file, packaging: packaging.value })
    }
    this.#filesWithPackaging.set(facts, files)
    return ok(files)
  }

  /** Reads a POM's packaging. A relocation counts as `pom`, since it has no main file either. */
  async #readPackaging(place: RecordKey): Promise<Result<string | undefined, Refusal>> {
    const { store } = this.#parts
    const found = await store.file(place)
    if (!found.ok) return found
    if (!found.value || found.value.record.sizeBytes > POM_BYTES_MAX) return ok(undefined)
    const source = await store.readSource(place, found.value)
    if (!source.ok) return source
    const bytes = await readContent(store.blobs, source.value)
    if (!bytes.ok) return bytes
    const pom = parsePom(bytes.value)
    if (!pom.ok) return ok(undefined)
    return ok(pom.value.relocation === undefined ? pom.value.packaging : 'pom')
  }
}

/** Reports whether a bundle brought the copy. No other import has the time of an upstream check. */
function isFromBundle(record: CopyRecord): boolean {
  return !isFetched(record) && (record.origin?.checkedMs ?? 0) > 0
}

export async function isDeclaredAbsent(
  store: ArtifactStore,
  path: string,
): Promise<Result<boolean, Refusal>> {
  const found = await store.mirror.get(ABSENT_PARTITION_KEY, path)
  return found.ok ? ok(found.value !== undefined) : err(storeRefusal(found.error))
}

/** Makes offline repositories return 404 for these paths, unless they have the file. */
export async function declareAbsent(
  store: ArtifactStore,
  paths: readonly string[],
): Promise<Result<void, Refusal>> {
  for (let at = 0; at < paths.length; at += OPERATIONS_MAX) {
    const operations = paths
      .slice(at, at + OPERATIONS_MAX)
      .map((sortKey) => ({ kind: 'put', sortKey, value: new Uint8Array() }) as const)
    const written = await store.write(store.mirror, ABSENT_PARTITION_KEY, operations)
    if (!written.ok) return err(storeRefusal(written.error))
  }
  return ok(undefined)
}
