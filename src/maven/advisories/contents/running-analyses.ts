/**
 * Analyses the jars of applications, reading them from the platform's blobs, and caches the
 * results.
 */
import { boundedMap } from '../../../base/bounded-map.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { PinnedJar, RunningBuild } from '../../../slice/index.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { newestBuild } from '../../read/stored-versions.ts'
import { budgeted } from '../../store/heap-budget.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { analyse, hasOwnLibraries } from './analyser.ts'
import type { Analysis } from './analysis.ts'
import { areCurrent } from './analysis-inputs.ts'
import type { ContentsStore } from './contents-store.ts'
import type { Inventories, StoredArchive } from './inventories.ts'
import { parseMavenNotation, parseSliceGav } from './names.ts'
import type { StoredLibraries } from './stored-libraries.ts'
import { readVersionDescriptors } from './version-subject.ts'

export type Jars = Pick<RunningBuild, 'jar' | 'classPath'>

type Parts = {
  readonly store: ArtifactStore
  readonly index: ContentsStore
  readonly inventories: Inventories
}

/** Cache size in components, enough for a few hundred applications. */
const CACHED_COMPONENTS_MAX = 50_000

/**
 * Cache lifetimes. A build's jars never change, but newly stored files may identify more of their
 * contents. The shorter lifetime applies to analyses that wait for such files.
 */
const LIFETIME_MS = 10 * 60_000
const AWAITING_LIFETIME_MS = 60_000

export class RunningAnalyses {
  readonly #parts: Parts
  readonly #cache = boundedMap<string, { analysis: Analysis; untilMs: number }>(
    budgeted('contents', CACHED_COMPONENTS_MAX),
    ({ analysis }) => analysis.components.length + 1,
  )

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /**
   * Returns the analysis of the jars, from the cache if it is still valid. Rejects with
   * `ReadFailure`.
   */
  async of(jars: Jars, libraries: StoredLibraries): Promise<Analysis> {
    const all = [jars.jar, ...(jars.classPath ?? [])]
    const key = sha256Hex(all.map(({ artifact, digest }) => `${artifact} ${digest}`).join())
    const nowMs = this.#parts.store.nowMs()
    const cached = this.#cache.get(key)
    const isRecent = cached !== undefined && nowMs < cached.untilMs
    if (isRecent && (await areCurrent(libraries, cached.analysis.inputs))) return cached.analysis
    const analysis = await this.#analyse(jars, libraries)
    const lifetimeMs = analysis.awaited.length > 0 ? AWAITING_LIFETIME_MS : LIFETIME_MS
    this.#cache.set(key, { analysis, untilMs: nowMs + lifetimeMs })
    return analysis
  }

  async #analyse({ jar, classPath }: Jars, libraries: StoredLibraries): Promise<Analysis> {
    const { index, inventories } = this.#parts
    const own = withBaseVersion(parseSliceGav(jar.artifact))
    const files = (await libraries.filesInAllRepositories(own, own.version)).get(own.version) ?? []
    // The version may have been deleted or replaced by a newer build, so match by digest.
    const stored = newestBuild(files).find((it) => it.stored.record.sums.sha256 === jar.digest)
    if (stored !== undefined) {
      const key = { repository: stored.repository, artifactDirectory: artifactDirectoryOf(own) }
      inventories.addToCache(await index.inventories(key, own.version))
    }
    const name = stored ? inventories.archiveOf(stored).name : `${own.artifactId}.jar`
    const inventory = await inventories.of(archiveOf(jar, name))
    const siblings = files.filter(({ repository }) => repository === stored?.repository)
    const { sboms, ...descriptors } = await readVersionDescriptors(this.#parts, siblings)
    const pinned = classPath?.map((each) => {
      const gav = withBaseVersion(parseMavenNotation(each.artifact))
      return { gav, archive: archiveOf(each, `${gav.artifactId}.jar`) }
    })
    // A war or Spring Boot jar runs only with its nested libraries, so its class path is empty.
    const defaultClassPath = hasOwnLibraries(inventory) ? [] : undefined
    const subject = {
      ...descriptors,
      own,
      inventories: [inventory],
      sboms: pinned ? [] : sboms,
      classPath: pinned ?? defaultClassPath,
    }
    return (await analyse({ libraries, inventories }, subject)).analysis
  }
}

function withBaseVersion(gav: Gav): Gav {
  return { ...gav, version: baseVersionOf(gav.version) }
}

function archiveOf({ digest, sizeBytes }: PinnedJar, name: string): StoredArchive {
  return { name, digest, sizeBytes, source: async () => ({ kind: 'blob', digest }) }
}
