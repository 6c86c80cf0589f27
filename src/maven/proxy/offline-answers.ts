import { OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type ArtifactFacts, type FileFact, isMainFile } from '../model/file-fact.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { type Metadata, mergeMetadata } from '../model/metadata/metadata.ts'
import { isPom, resolvableVersions } from '../model/metadata/resolvable-versions.ts'
import { SnapshotBuilds } from '../model/metadata/snapshot-builds.ts'
import { POM_BYTES_MAX, parsePom } from '../model/pom.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { reasonNotToAsk } from '../repositories/upstream-policy.ts'
import { bytesOf } from '../store/content.ts'
import type { FactSource } from '../store/facts.ts'
import {
  type PartitionKey,
  partitionKeyOf,
  type RecordKey,
  recordKeyOf,
} from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

type OfflineParts = { readonly store: ArtifactStore; readonly facts: FactSource }

/** The partition key of the paths that bundles have declared not to exist. */
const ABSENT = 'absent'

/** What an offline `proxy` repository answers in place of its upstream. */
export class OfflineAnswers {
  readonly #parts: OfflineParts
  /** The files of an artifact with the packagings of their POMs, while no file changes. */
  readonly #packaged = new WeakMap<ArtifactFacts, readonly FileFact[]>()

  constructor(parts: OfflineParts) {
    this.#parts = parts
  }

  /**
   * True when the file is here, false when it does not exist, and `withheld` when it may exist
   * upstream: clients remember a 404 for a day, and would miss the file after the next import.
   */
  async has(
    { name }: ProxyRepository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<boolean, Refusal>> {
    if (layout.kind === 'other') return ok(false)
    const known = await this.#parts.facts.of(name, layout.artifactDirectory)
    if (!known.ok) return known
    const files = known.value.files.filter(({ baseVersion }) => baseVersion === layout.baseVersion)
    if (files.some(({ path }) => path === layout.path)) return ok(true)
    const mayArrive = files.length === 0 ? ok(true) : await this.#lacksMainFile(name, layout, files)
    if (!mayArrive.ok || !mayArrive.value) return mayArrive
    const isAbsent = await isDeclaredAbsent(this.#parts.store, layout.path)
    if (!isAbsent.ok) return isAbsent
    if (isAbsent.value) return ok(false)
    const { groupId, artifactId, version } = layout.coordinates
    const held = files.length === 0 ? 'No files are cached' : 'Only the POM is cached'
    const detail = `'${name}' is offline. ${held} for ${groupId}:${artifactId}:${version}.`
    return err(refusal('withheld', detail))
  }

  /** Returns the refusal of the first offline proxy whose upstream may have the file. */
  async refusalOf(
    proxies: readonly ProxyRepository[],
    layout: ArtifactPath | OtherPath,
  ): Promise<Refusal | undefined> {
    for (const proxy of proxies) {
      if (!proxy.offline || reasonNotToAsk(proxy, layout) !== undefined) continue
      const has = await this.has(proxy, layout)
      if (!has.ok) return has.error
    }
    return undefined
  }

  /**
   * Builds read only the POM of a version that loses a conflict. Its jar may come with a later one.
   */
  async #lacksMainFile(
    repository: string,
    { artifactDirectory, coordinates }: ArtifactPath,
    files: readonly FileFact[],
  ): Promise<Result<boolean, Refusal>> {
    const pom = files.find(isPom)
    if (!pom || !isMainFile(coordinates) || files.some(isMainFile)) return ok(false)
    const packaging = await this.#packagingOf(
      recordKeyOf(repository, { artifactDirectory, path: pom.path }),
    )
    return packaging.ok ? ok(packaging.value !== 'pom') : packaging
  }

  /** Lists what is here, so that builds resolve ranges to versions that they can get. */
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
    if (level.artifact === undefined || versions.length === 0) return ok(copy && listed)
    return ok(mergeMetadata([{ ...level.artifact, ...listed }]))
  }

  /** Records of fetched POMs have no packaging, so those without a main file are read. */
  async #withPackagings(
    partitionKey: PartitionKey,
    facts: ArtifactFacts,
  ): Promise<Result<readonly FileFact[], Refusal>> {
    const known = this.#packaged.get(facts)
    if (known !== undefined) return ok(known)
    const hasMain = new Set(facts.files.filter(isMainFile).map(({ baseVersion }) => baseVersion))
    const files: FileFact[] = []
    for (const file of facts.files) {
      const isAlone = isPom(file) && !hasMain.has(file.baseVersion)
      const place = { partitionKey, path: file.path }
      const packaging = isAlone ? await this.#packagingOf(place) : ok(file.packaging)
      if (!packaging.ok) return packaging
      files.push({ ...file, packaging: packaging.value })
    }
    this.#packaged.set(facts, files)
    return ok(files)
  }

  /** A relocation counts as `pom`: it has no main file either. */
  async #packagingOf(place: RecordKey): Promise<Result<string | undefined, Refusal>> {
    const { store } = this.#parts
    const found = await store.file(place)
    if (!found.ok) return found
    if (!found.value || found.value.record.sizeBytes > POM_BYTES_MAX) return ok(undefined)
    const source = await store.sourceOf(place, found.value)
    const bytes = source.ok ? await bytesOf(store.blobs, source.value) : source
    if (!bytes.ok) return bytes
    const pom = parsePom(bytes.value)
    if (!pom.ok) return ok(undefined)
    return ok(pom.value.relocation === undefined ? pom.value.packaging : 'pom')
  }
}

export async function isDeclaredAbsent(
  store: ArtifactStore,
  path: string,
): Promise<Result<boolean, Refusal>> {
  const found = await store.mirror.get(ABSENT, path)
  return found.ok ? ok(found.value !== undefined) : err(storeRefusal(found.error))
}

/** From now on offline repositories answer 404 for these paths, unless they have the file. */
export async function declareAbsent(
  store: ArtifactStore,
  paths: readonly string[],
): Promise<Result<void, Refusal>> {
  for (let at = 0; at < paths.length; at += OPERATIONS_MAX) {
    const operations = paths
      .slice(at, at + OPERATIONS_MAX)
      .map((sortKey) => ({ kind: 'put', sortKey, value: new Uint8Array() }) as const)
    const written = await store.write(store.mirror, ABSENT, operations)
    if (!written.ok) return err(storeRefusal(written.error))
  }
  return ok(undefined)
}
