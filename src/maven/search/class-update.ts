/** Keeps a hosted artifact's class index current as versions are added and deleted. */
import type { MapOperation, MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { simpleNameOf } from '../../base/text.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { sortVersions } from '../model/version.ts'
import type { JarReader } from '../read/jar/stored-jar.ts'
import { newestBuild, type VersionFile } from '../read/stored-versions.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import { addClasses, type ClassList, classesIn, packClasses, unpackClasses } from './class-list.ts'
import { bucketOf, classTerm, entryKey, postingKey } from './index-store.ts'
import { readNewestFiles } from './newest-files.ts'

/**
 * Maximum number of jars read per version. Further jars, such as one per platform, mostly repeat
 * the same classes.
 */
const JARS_PER_VERSION_MAX = 8

/** Maximum number of other versions searched for a class after its highest version is deleted. */
const OLDER_VERSIONS_MAX = 20

const NO_VALUE = new Uint8Array()

type ClassParts = {
  readonly store: ArtifactStore
  readonly space: MapSpace
  readonly jars: JarReader
}

export class ClassUpdate {
  readonly #parts: ClassParts
  readonly #key: ArtifactKey
  readonly #before: ClassList
  /** The classes of the versions that were read. */
  readonly #found: ClassList = new Map()
  readonly #readVersions = new Set<string>()

  static async open(parts: ClassParts, key: ArtifactKey): Promise<Result<ClassUpdate, Refusal>> {
    const packed = await parts.space.get(bucketOf(key.artifactDirectory), entryKey('classes', key))
    if (!packed.ok) return err(storeRefusal(packed.error))
    return ok(new ClassUpdate(parts, key, unpackClasses(packed.value?.value)))
  }

  private constructor(parts: ClassParts, key: ArtifactKey, before: ClassList) {
    this.#parts = parts
    this.#key = key
    this.#before = before
  }

  /** Reads the classes of a changed version. `files` is empty if the version was deleted. */
  async change(version: string, files: readonly VersionFile[]): Promise<Result<void, Refusal>> {
    this.#readVersions.add(version)
    for (const file of newestBuild(files).filter(isCodeArchive).slice(0, JARS_PER_VERSION_MAX)) {
      const jar = await this.#parts.jars.read(file)
      // An invalid or damaged jar is not an error: it just has no classes.
      if (!jar.ok && jar.error.kind === 'unavailable') return jar
      if (jar.ok) addClasses(this.#found, version, classesIn(jar.value.entries.keys()))
    }
    return ok(undefined)
  }

  /**
   * Returns the operations that update the class index. `versions` lists all existing versions.
   * With `isRebuilt`, all postings are written, not just the new ones.
   */
  async operations(
    versions: readonly string[],
    isRebuilt: boolean,
  ): Promise<Result<MapOperation[], Refusal>> {
    const invalidated = [...this.#before]
      .filter(([, version]) => this.#readVersions.has(version))
      .map(([name]) => name)
    const kept = new Map(
      [...this.#before].filter(([, version]) => !this.#readVersions.has(version)),
    )
    // Search the other versions, highest first, for the classes that the changed versions lost.
    const unread = sortVersions(versions.filter((version) => !this.#readVersions.has(version)))
    for (const version of unread.slice(-OLDER_VERSIONS_MAX).reverse()) {
      if (invalidated.every((name) => this.#found.has(name))) break
      const files = await readNewestFiles(this.#parts, this.#key, version)
      if (!files.ok) return files
      const changed = await this.change(version, files.value)
      if (!changed.ok) return changed
    }
    for (const [version, entries] of Map.groupBy(this.#found, ([, version]) => version)) {
      const names = entries.map(([name]) => name)
      addClasses(kept, version, names)
    }
    return ok(this.#differenceTo(kept, isRebuilt))
  }

  #differenceTo(after: ClassList, isRebuilt: boolean): MapOperation[] {
    if (after.size + this.#before.size === 0) return []
    const value = packClasses(after)
    const keyOf = (name: string) => postingKey(classTerm(simpleNameOf(name)), this.#key, name)
    const added = [...after.keys()].filter((name) => isRebuilt || !this.#before.has(name))
    const removed = [...this.#before.keys()].filter((name) => !after.has(name))
    const sortKey = entryKey('classes', this.#key)
    return [
      ...added.map((name) => ({ kind: 'put', sortKey: keyOf(name), value: NO_VALUE }) as const),
      ...removed.map((name) => ({ kind: 'delete', sortKey: keyOf(name) }) as const),
      after.size === 0 ? { kind: 'delete', sortKey } : { kind: 'put', sortKey, value },
    ]
  }
}

function isCodeArchive({ layout: { coordinates } }: VersionFile): boolean {
  const isCode = !/(?:sources|javadoc)$/.test(coordinates.classifier ?? '')
  return isCode && /^(?:jar|war)$/.test(coordinates.extension)
}
