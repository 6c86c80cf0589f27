/** What the jars of applications contain. They are read where the platform keeps them. */
import { LRUCache } from 'lru-cache'
import { sha256Hex } from '../../../base/hash.ts'
import type { PinnedJar, RunningBuild } from '../../../slice/index.ts'
import type { Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import { newestBuild } from '../../read/stored-versions.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { analyse, hasOwnLibraries } from './analyser.ts'
import type { Analysis } from './analysis.ts'
import { areCurrent } from './analysis-inputs.ts'
import type { ContentsStore } from './contents-store.ts'
import type { Inventories, StoredArchive } from './inventories.ts'
import type { StoredLibraries } from './stored-libraries.ts'
import { descriptionsOf } from './version-subject.ts'

export type Jars = Pick<RunningBuild, 'jar' | 'classPath'>

type Parts = {
  readonly store: ArtifactStore
  readonly index: ContentsStore
  readonly inventories: Inventories
}

/** Those of some hundred applications. */
const COMPONENTS_MAX = 50_000

/** The jars of a build never change, but what is stored meanwhile may tell more of them. */
const AGE_MS_MAX = 10 * 60_000
const OPEN_AGE_MS_MAX = 60_000

export class RunningAnalyses {
  readonly #parts: Parts
  readonly #known = new LRUCache<string, { analysis: Analysis; untilMs: number }>({
    maxSize: COMPONENTS_MAX,
    sizeCalculation: ({ analysis }) => analysis.components.length + 1,
  })

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Rejects with `ReadFailure`. */
  async of(jars: Jars, libraries: StoredLibraries): Promise<Analysis> {
    const all = [jars.jar, ...(jars.classPath ?? [])]
    const key = sha256Hex(all.map(({ artifact, digest }) => `${artifact} ${digest}`).join())
    const nowMs = this.#parts.store.nowMs()
    const known = this.#known.get(key)
    const isRecent = known !== undefined && nowMs < known.untilMs
    if (isRecent && (await areCurrent(libraries, known.analysis.inputs))) return known.analysis
    const analysis = await this.#analyse(jars, libraries)
    const ageMs = analysis.awaited.length > 0 ? OPEN_AGE_MS_MAX : AGE_MS_MAX
    this.#known.set(key, { analysis, untilMs: nowMs + ageMs })
    return analysis
  }

  async #analyse({ jar, classPath }: Jars, libraries: StoredLibraries): Promise<Analysis> {
    const { index, inventories } = this.#parts
    const own = gavOf(jar)
    const files = (await libraries.everywhere(own, own.version)).get(own.version) ?? []
    // The version may have been deleted since, or have a newer build.
    const stored = newestBuild(files).find((it) => it.stored.record.sums.sha256 === jar.digest)
    if (stored !== undefined) {
      const key = { repository: stored.repository, artifactDirectory: artifactDirectoryOf(own) }
      inventories.remember(await index.inventories(key, own.version))
    }
    const name = stored ? inventories.archiveOf(stored).name : `${own.artifactId}.jar`
    const inventory = await inventories.of(archiveOf(jar, name))
    const beside = files.filter(({ repository }) => repository === stored?.repository)
    const { pom, gradle, sboms, gaps } = await descriptionsOf(this.#parts, beside)
    const pinned = classPath?.map((each) => {
      const gav = gavOf(each)
      return { gav, archive: archiveOf(each, `${gav.artifactId}.jar`) }
    })
    const subject = {
      own,
      inventories: [inventory],
      pom,
      gradle,
      sboms: pinned ? [] : sboms,
      classPath: pinned ?? (hasOwnLibraries(inventory) ? [] : undefined),
      gaps,
    }
    return (await analyse({ libraries, inventories }, subject)).analysis
  }
}

/** The coordinates may have an extension and a classifier before the version. */
export function gavOf({ artifact }: PinnedJar): Gav {
  const parts = artifact.split(':')
  const [groupId = '', artifactId = ''] = parts
  return { groupId, artifactId, version: baseVersionOf(parts.at(-1) ?? '') }
}

function archiveOf({ digest, sizeBytes }: PinnedJar, name: string): StoredArchive {
  return { name, digest, sizeBytes, source: async () => ({ kind: 'blob', digest }) }
}
