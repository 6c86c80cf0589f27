import { utf8 } from '../../../base/bytes.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { isComplete } from '../../model/completeness.ts'
import { endingOf } from '../../model/coordinates.ts'
import type { FileFact, PluginPrefix } from '../../model/file-fact.ts'
import type { MetadataPath } from '../../model/layout.ts'
import { FileKinds } from '../../model/metadata/file-kind.ts'
import { newestTimeMs, type VersionSummary } from '../../model/metadata/metadata.ts'
import { type MetadataHint, parseMetadataHint } from '../../model/metadata/metadata-hint.ts'
import { timestampedVersion } from '../../model/metadata/snapshot-builds.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { isSnapshot, sortVersions } from '../../model/version.ts'
import type { XmlRefusal } from '../../model/xml.ts'
import { metadataLimitOf } from '../../policy/access/writable.ts'
import type { VersionList } from '../../store/fact-views.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { completeKey, encodeMark } from '../../store/record.ts'
import { readMetadataBody } from './metadata-body.ts'
import type { DeployerParts, Stored, Upload, UploadOf } from './upload.ts'

/**
 * Maximum size of a plugin's entry, which is stored in its group's directory with the artifactId in
 * the key. Real entries have a few hundred bytes.
 */
const PLUGIN_BYTES_MAX = 1_024

/** Parse errors for documents that may be valid, but are too large to read. */
const SIZE_ERRORS: ReadonlySet<XmlRefusal['kind']> = new Set(['too-large', 'too-complex'])

/**
 * The upload of a `maven-metadata.xml`. The server derives metadata from the artifacts, so the
 * upload is only a hint: it marks the listed versions as complete, and supplies a group's plugin
 * prefixes. Maven ignores a rejected checksum but fails on rejected metadata, so this upload is
 * rejected if a file of the version did not match its checksum.
 */
export class MetadataUpload implements Upload {
  readonly #parts: DeployerParts
  readonly #request: UploadOf<MetadataPath>

  constructor(parts: DeployerParts, request: UploadOf<MetadataPath>) {
    this.#parts = parts
    this.#request = request
  }

  async receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>> {
    const { layout, path } = this.#request
    const { level } = layout
    const readUnmarked = async () =>
      level.kind === 'version' ? ok(undefined) : this.#readUnmarkedVersions()
    const received = await readMetadataBody(body, readUnmarked, this.#parts.uploadBytesMax)
    if (!received.ok) return received
    const { bytes, newVersions: unmarked = new Map() } = received.value
    const hint = bytes && parseMetadataHint(bytes)
    // The client downloaded most of the document from here, so its size must not fail the deploy.
    const isTooLarge = hint === undefined || (!hint.ok && SIZE_ERRORS.has(hint.error.kind))
    if (isTooLarge) return ok({ outcome: 'unchanged', path })
    if (!hint.ok) return err(refusal('invalid', hint.error.detail))
    const coordinateCheck = this.#checkCoordinates(hint.value)
    if (!coordinateCheck.ok) return coordinateCheck
    const done = await this.#applyHint(hint.value, unmarked)
    if (!done.ok) return done
    return ok({ outcome: 'replaced', path })
  }

  async #applyHint(hint: MetadataHint, unmarked: VersionList): Promise<Result<void, Refusal>> {
    const { repository, layout } = this.#request
    if (layout.level.kind === 'version') return this.#markBuild(layout.level.baseVersion, hint)
    const { principal } = this.#request.actor
    const limitedTo = principal && metadataLimitOf(principal, repository, layout.path)
    const plugins = limitedTo === 'artifact' ? [] : hint.plugins
    for (const withName of plugins) {
      // The plugin's name is only for display, so it is dropped if the entry would be too large.
      const { name: _name, ...withoutName } = withName
      const plugin = [withName, withoutName].find(fitsPluginEntry)
      if (plugin === undefined) continue
      const added = await this.#parts.tree.addPlugin(repository.name, layout.directory, plugin)
      if (!added.ok) return added
    }
    return limitedTo === 'group' ? ok(undefined) : this.#markVersions(hint, unmarked)
  }

  /**
   * Applies the metadata of a `-SNAPSHOT` directory. Fails if a file that it confirms has a
   * checksum mismatch. Otherwise stores the files' classifiers and extensions, and marks the build
   * as complete, unless the build already counts as finished.
   */
  async #markBuild(baseVersion: string, hint: MetadataHint): Promise<Result<void, Refusal>> {
    const { facts } = this.#parts
    const { repository, layout } = this.#request
    const key = { repository: repository.name, artifactDirectory: layout.artifactDirectory }
    const version = hint.snapshot && timestampedVersion(baseVersion, hint.snapshot)
    const versionFacts = await facts.including(key, baseVersion, version)
    if (!versionFacts.ok) return versionFacts
    const withKinds = await facts.withStatedKinds(key, versionFacts.value)
    if (!withKinds.ok) return withKinds
    const { files, marks } = withKinds.value
    const checksumCheck = rejectQuarantined(confirmedFilesOf(files, baseVersion, hint))
    if (!checksumCheck.ok) return checksumCheck
    const kindsStored = await this.#storeFileKinds(files, hint)
    if (!kindsStored.ok) return kindsStored
    if (version === undefined) return ok(undefined)
    const buildFiles = files.filter(({ fileVersion }) => fileVersion === version)
    const mark = marks.find((candidate) => candidate.version === version)
    if (buildFiles.length === 0 || isComplete(buildFiles, mark)) return ok(undefined)
    return this.#writeMarks([version], newestTimeMs(buildFiles))
  }

  /**
   * Stores the client's classifier and extension for files where they differ from the default split
   * of the name. The first statement about a file wins, because clients repeat what they downloaded
   * from here about earlier files.
   */
  async #storeFileKinds(
    files: readonly FileFact[],
    hint: MetadataHint,
  ): Promise<Result<void, Refusal>> {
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
      const changed = await this.#parts.store.changeFile(place, (record) => ({ ...record, kind }))
      if (!changed.ok) return changed
    }
    return ok(undefined)
  }

  /** Marks the listed versions as complete, if they have files and no mark yet. */
  async #markVersions(hint: MetadataHint, unmarked: VersionList): Promise<Result<void, Refusal>> {
    const { repository, layout } = this.#request
    const versionsToMark: string[] = []
    let newestFileMs = 0
    for (const version of new Set(hint.versions)) {
      const summary = unmarked.get(version)
      if (summary === undefined) continue
      versionsToMark.push(version)
      newestFileMs = Math.max(newestFileMs, summary.updatedMs)
      // After an import, thousands of releases may be unmarked, so only damaged ones are read.
      if (!summary.isDamaged && !isSnapshot(version)) continue
      const recentFacts = await this.#parts.facts.recent(
        repository.name,
        layout.artifactDirectory,
        version,
      )
      if (!recentFacts.ok) return recentFacts
      const checksumCheck = rejectQuarantined(
        confirmedFilesOf(recentFacts.value.files, version, hint),
      )
      if (!checksumCheck.ok) return checksumCheck
    }
    return this.#writeMarks(versionsToMark, newestFileMs)
  }

  /** Returns the versions that have files and are not marked yet. */
  async #readUnmarkedVersions(): Promise<Result<ReadonlyMap<string, VersionSummary>, Refusal>> {
    const { repository, layout } = this.#request
    const versions = await this.#parts.facts.versions(repository.name, layout.artifactDirectory)
    if (!versions.ok) return versions
    return ok(new Map([...versions.value].filter(([, { isNamed }]) => !isNamed)))
  }

  /**
   * Marks the versions or builds as complete. A mark is never older than its files, even if a node
   * with a faster clock stored them.
   */
  async #writeMarks(
    versions: readonly string[],
    newestFileMs: number,
  ): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    const value = encodeMark({ timeMs: Math.max(store.nowMs(), newestFileMs) })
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
   * Rejects metadata whose coordinates do not match its path. Such a client error would mislead
   * every reader.
   */
  #checkCoordinates(hint: MetadataHint): Result<void, Refusal> {
    const { level } = this.#request.layout
    const { groupId, artifactId, version } = hint
    const fits = possibleIdsOf(level).some(
      (ids) =>
        (groupId === undefined || groupId === ids.groupId) &&
        (artifactId === undefined || artifactId === ids.artifactId),
    )
    const versionFits =
      level.kind !== 'version' || version === undefined || version === level.baseVersion
    if (fits && versionFits) return ok(undefined)
    const parts = [groupId, artifactId, version].filter((part) => part !== undefined)
    return err(
      refusal(
        'invalid',
        `This metadata describes ${parts.join(':')} and does not belong at ${this.#request.path}.`,
      ),
    )
  }
}

/**
 * Returns the ids that metadata at this level may declare. A directory above the versions may be a
 * group or an artifact.
 */
function possibleIdsOf(
  level: MetadataPath['level'],
): readonly { readonly groupId: string | undefined; readonly artifactId: string | undefined }[] {
  if (level.kind === 'version') return [level]
  const group = { groupId: level.groupId, artifactId: undefined }
  return level.artifact ? [group, level.artifact] : [group]
}

function fitsPluginEntry(plugin: PluginPrefix): boolean {
  return utf8(JSON.stringify(plugin)).length <= PLUGIN_BYTES_MAX
}

/**
 * Returns the files that the metadata confirms. For a release, these are all its files. For a
 * SNAPSHOT, they are the files of the listed builds and of the newest build, because a wrong
 * checksum in an older build does not concern this deploy.
 */
function confirmedFilesOf(
  files: readonly FileFact[],
  baseVersion: string,
  { snapshot, snapshotVersions }: MetadataHint,
): readonly FileFact[] {
  const versionFiles = files.filter((file) => file.baseVersion === baseVersion)
  if (!isSnapshot(baseVersion)) return versionFiles
  const listedBuilds = new Set(snapshotVersions.map(({ value }) => value))
  if (snapshot !== undefined) listedBuilds.add(timestampedVersion(baseVersion, snapshot))
  const newest = sortVersions(versionFiles.map((file) => file.fileVersion)).at(-1)
  return versionFiles.filter(
    ({ fileVersion }) => fileVersion === newest || listedBuilds.has(fileVersion),
  )
}

function rejectQuarantined(files: readonly FileFact[]): Result<void, Refusal> {
  const quarantinedFile = files.find((file) => file.quarantined)
  if (quarantinedFile === undefined) return ok(undefined)
  return err(
    refusal(
      'mismatch',
      `${quarantinedFile.path} does not match its uploaded checksum. Deploy the version again.`,
    ),
  )
}
