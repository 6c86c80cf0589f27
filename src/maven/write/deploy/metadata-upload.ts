import { utf8 } from '../../../base/bytes.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { endingOf } from '../../model/coordinates.ts'
import type { FileFact, PluginPrefix } from '../../model/file-fact.ts'
import type { MetadataPath } from '../../model/layout.ts'
import { FileKinds } from '../../model/metadata/file-kind.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { type MetadataHint, parseMetadataHint } from '../../model/metadata/metadata-hint.ts'
import { isFinished, timestampedVersion } from '../../model/metadata/snapshot-builds.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { isSnapshot, sortVersions } from '../../model/version.ts'
import type { XmlRefusal } from '../../model/xml.ts'
import { metadataLimitOf } from '../../policy/access/writable.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { completeKey, encodeMark } from '../../store/record.ts'
import { readMetadataBody } from './metadata-body.ts'
import type { DeployerParts, Stored, Upload, UploadOf } from './upload.ts'

/**
 * Each is an entry of its group's directory, with the artifactId in its key. Real ones have some
 * hundred bytes.
 */
const PLUGIN_BYTES_MAX = 1_024

/** Refusals of documents that may be valid but are too large to read. */
const TOO_MUCH: ReadonlySet<XmlRefusal['kind']> = new Set(['too-large', 'too-complex'])

/**
 * The upload of a `maven-metadata.xml`. The server derives metadata from the artifacts, so this is
 * only a hint: it tells that the versions it names are complete, and which plugin prefixes a group
 * has. It is also the one request whose refusal fails a Maven build, so it is refused when a file
 * of the version did not match its checksum.
 */
export class MetadataUpload implements Upload {
  readonly #parts: DeployerParts
  readonly #request: UploadOf<MetadataPath>

  constructor(parts: DeployerParts, request: UploadOf<MetadataPath>) {
    this.#parts = parts
    this.#request = request
  }

  async receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>> {
    const { repository, layout, path } = this.#request
    const { level, artifactDirectory } = layout
    const unnamed = level.kind === 'version' ? ok(undefined) : await this.#unnamedVersions()
    if (!unnamed.ok) return unnamed
    const isNews = (version: string) => unnamed.value?.has(version) ?? true
    const bytes = await readMetadataBody(body, isNews, this.#parts.uploadBytesMax)
    if (!bytes.ok) return bytes
    const hint = bytes.value && parseMetadataHint(bytes.value)
    // The client got most of it from here, so its size must not fail the deploy.
    const isTooMuch = hint === undefined || (!hint.ok && TOO_MUCH.has(hint.error.kind))
    if (isTooMuch) return ok({ outcome: 'unchanged', path })
    if (!hint.ok) return err(refusal('invalid', hint.error.detail))
    const belongs = this.#checkCoordinates(hint.value)
    if (!belongs.ok) return belongs
    const done = await this.#take(hint.value)
    if (!done.ok) return done
    // The metadata is the last file of a build that a client sends.
    if (level.kind === 'version')
      await this.#parts.remover.prune(repository, artifactDirectory, level)
    return ok({ outcome: 'replaced', path })
  }

  async #take(hint: MetadataHint): Promise<Result<void, Refusal>> {
    const { repository, layout } = this.#request
    if (layout.level.kind === 'version') return this.#finish(layout.level.baseVersion, hint)
    const { principal } = this.#request.actor
    const limitedTo = principal && metadataLimitOf(principal, repository, layout.path)
    for (const named of limitedTo === 'artifact' ? [] : hint.plugins) {
      // The name is for people only.
      const { name: _name, ...nameless } = named
      const plugin = [named, nameless].find(isKeepable)
      if (plugin === undefined) continue
      const added = await this.#parts.tree.addPlugin(repository.name, layout.directory, plugin)
      if (!added.ok) return added
    }
    return limitedTo === 'group' ? ok(undefined) : this.#complete(hint)
  }

  /**
   * Marks the build that the metadata of a `-SNAPSHOT` directory names, unless its files tell that
   * it is finished.
   */
  async #finish(baseVersion: string, hint: MetadataHint): Promise<Result<void, Refusal>> {
    const { facts } = this.#parts
    const { repository, layout } = this.#request
    const key = { repository: repository.name, artifactDirectory: layout.artifactDirectory }
    const version = hint.snapshot && timestampedVersion(baseVersion, hint.snapshot)
    const own = await facts.including(key, baseVersion, version)
    const known = own.ok ? await facts.withStatedKinds(key, own.value) : own
    if (!known.ok) return known
    const { files, marks } = known.value
    const sound = refuseQuarantined(filesOfBuild(files, baseVersion, hint))
    if (!sound.ok) return sound
    const called = await this.#call(files, hint)
    if (!called.ok || version === undefined) return called
    const ofBuild = files.filter(({ fileVersion }) => fileVersion === version)
    const mark = marks.find((one) => one.version === version)
    if (ofBuild.length === 0 || isFinished(ofBuild, mark)) return sound
    return this.#mark([version], ofBuild)
  }

  /**
   * Stores the client's classifier and extension of a file where they differ from the default. The
   * first statement about a file counts, since clients repeat what they have read here about
   * earlier files.
   */
  async #call(files: readonly FileFact[], hint: MetadataHint): Promise<Result<void, Refusal>> {
    const { repository, layout } = this.#request
    const kinds = new FileKinds(files)
    const byName = new Map(files.map((file) => [file.fileVersion + endingOf(file), file]))
    for (const { value, classifier, extension } of hint.snapshotVersions) {
      const kind = { classifier, extension }
      const file = byName.get(value + endingOf(kind))
      if (file === undefined || file.kind !== undefined) continue
      if (kinds.of(file).extension === extension) continue
      const place = {
        partitionKey: partitionKeyOf(repository.name, layout.artifactDirectory),
        path: file.path,
      }
      const called = await this.#parts.store.changeFile(place, (record) => ({ ...record, kind }))
      if (!called.ok) return called
    }
    return ok(undefined)
  }

  /** Marks the named versions that have files and are not marked yet. */
  async #complete(hint: MetadataHint): Promise<Result<void, Refusal>> {
    const { repository, layout } = this.#request
    const unnamed = await this.#unnamedVersions()
    if (!unnamed.ok) return unnamed
    const fresh = [...new Set(hint.versions)].filter((version) => unnamed.value.has(version))
    const files: FileFact[] = []
    for (const version of fresh) {
      const known = await this.#parts.facts.recent(
        repository.name,
        layout.artifactDirectory,
        version,
      )
      if (!known.ok) return known
      files.push(...filesOfBuild(known.value.files, version, hint))
    }
    const sound = refuseQuarantined(files)
    return sound.ok ? this.#mark(fresh, files) : sound
  }

  /** Returns the versions that have files and are not marked yet. */
  async #unnamedVersions(): Promise<Result<ReadonlySet<string>, Refusal>> {
    const { repository, layout } = this.#request
    const versions = await this.#parts.facts.versions(repository.name, layout.artifactDirectory)
    if (!versions.ok) return versions
    const unnamed = [...versions.value.values()].filter(({ isNamed }) => !isNamed)
    return ok(new Set(unnamed.map(({ version }) => version)))
  }

  /** Never earlier than its files, which may have the clock of another node. */
  async #mark(
    versions: readonly string[],
    files: readonly FileFact[],
  ): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    const value = encodeMark({ timeMs: Math.max(store.nowMs(), newestTimeMs(files)) })
    const { artifactDirectory } = this.#request.layout
    const partitionKey = partitionKeyOf(this.#request.repository.name, artifactDirectory)
    for (let at = 0; at < versions.length; at += OPERATIONS_MAX) {
      const operations: MapOperation[] = versions.slice(at, at + OPERATIONS_MAX).map((version) => ({
        kind: 'put',
        sortKey: completeKey(artifactDirectory, version),
        value,
      }))
      const written = await store.write(store.artifacts, partitionKey, operations)
      if (!written.ok) return err(storeRefusal(written.error))
    }
    return ok(undefined)
  }

  /**
   * Metadata of other coordinates in this place is a client's mistake that would mislead every
   * reader.
   */
  #checkCoordinates(hint: MetadataHint): Result<void, Refusal> {
    const { level } = this.#request.layout
    const { groupId, artifactId, version } = hint
    const expected =
      level.kind === 'version'
        ? [level]
        : [
            { groupId: level.groupId, artifactId: undefined },
            ...(level.artifact ? [level.artifact] : []),
          ]
    const fits = expected.some(
      (one) =>
        (groupId === undefined || groupId === one.groupId) &&
        (artifactId === undefined || artifactId === one.artifactId),
    )
    const versionFits =
      level.kind !== 'version' || version === undefined || version === level.baseVersion
    if (fits && versionFits) return ok(undefined)
    const named = [groupId, artifactId, version].filter((part) => part !== undefined).join(':')
    return err(
      refusal(
        'invalid',
        `This metadata describes ${named} and does not belong at ${this.#request.path}.`,
      ),
    )
  }
}

function isKeepable(plugin: PluginPrefix): boolean {
  return utf8(JSON.stringify(plugin)).length <= PLUGIN_BYTES_MAX
}

/**
 * The files that the metadata confirms: all of a release; of a SNAPSHOT those of the builds that it
 * names and of the newest one. A wrong checksum in an older build does not concern this deploy.
 */
function filesOfBuild(
  files: readonly FileFact[],
  baseVersion: string,
  { snapshot, snapshotVersions }: MetadataHint,
): readonly FileFact[] {
  const ofVersion = files.filter((file) => file.baseVersion === baseVersion)
  if (!isSnapshot(baseVersion)) return ofVersion
  const named = new Set(snapshotVersions.map(({ value }) => value))
  if (snapshot !== undefined) named.add(timestampedVersion(baseVersion, snapshot))
  const newest = sortVersions(ofVersion.map((file) => file.fileVersion)).at(-1)
  return ofVersion.filter(({ fileVersion }) => fileVersion === newest || named.has(fileVersion))
}

function refuseQuarantined(files: readonly FileFact[]): Result<void, Refusal> {
  const bad = files.find((file) => file.quarantined)
  if (bad === undefined) return ok(undefined)
  return err(
    refusal(
      'mismatch',
      `${bad.path} does not match its uploaded checksum. Deploy the version again.`,
    ),
  )
}
