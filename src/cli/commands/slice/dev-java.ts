import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, type FSWatcher, statSync, watch, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { JAVA_LIBRARY } from '../../../base/java-library.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import type { Session } from '../../session/session.ts'
import { deploy } from '../deploy/deploy.ts'
import { DEV_GROUP, DEV_VERSION } from './dev-blueprint.ts'
import { JavaBuild } from './java-build.ts'
import type { JavaProject } from './java-project.ts'

/** Uploads the latest build to the node. */
export type StoreBuild = () => Promise<Result<unknown, Failure>>

export type JavaWatchOptions = {
  readonly project: JavaProject
  readonly session: Session
  /** The directory for temporary files. */
  readonly directory: string
  readonly onBuild: (build: Result<StoreBuild, Failure>) => void
}

type Gav = { readonly group: string; readonly artifact: string; readonly version: string }

const BUILD_FILE = /^(?:pom\.xml|.*\.gradle(?:\.kts)?|gradle\.(?:properties|lockfile))$/

/** Debounce delay. Editors save a file in several steps, and refactorings change many files. */
export const DEBOUNCE_MS = 100

/**
 * Builds a Java slice immediately, and again whenever its build files or `src/main` change. The
 * dependencies that Maven or Gradle resolved are uploaded with it, so the node needs no upstream.
 */
export class JavaWatch {
  readonly #options: JavaWatchOptions
  readonly #watchers: FSWatcher[]
  readonly #abort = new AbortController()
  #buildQueue = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  #isQueued = false
  readonly #tool: JavaBuild
  /** Modification times of the uploaded dependencies, by path. */
  readonly #uploadedModifiedMs = new Map<string, number>()

  constructor(options: JavaWatchOptions) {
    this.#options = options
    const { project, session, directory } = options
    this.#tool = new JavaBuild({ project, session, directory, signal: this.#abort.signal })
    const { folder } = project
    const sources = join(folder, 'src/main')
    const buildFileWatcher = watch(folder, (_, name) => {
      if (BUILD_FILE.test(name ?? '')) this.#onChange()
    })
    this.#watchers = [buildFileWatcher]
    if (existsSync(sources)) {
      this.#watchers.push(watch(sources, { recursive: true }, () => this.#onChange()))
    }
    // A watcher fails if a folder is removed while it is being read.
    for (const watcher of this.#watchers) watcher.on('error', () => this.#onChange())
    this.#enqueue()
  }

  /** Stops watching, and aborts any build in progress. */
  async dispose(): Promise<void> {
    clearTimeout(this.#timer)
    for (const watcher of this.#watchers) watcher.close()
    this.#abort.abort()
  }

  #onChange(): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#enqueue(), DEBOUNCE_MS)
  }

  /**
   * Queues a build. Builds run one at a time, and changes during a build trigger a single rebuild.
   */
  #enqueue(): void {
    if (this.#isQueued) return
    this.#isQueued = true
    this.#buildQueue = this.#buildQueue.then(async () => {
      this.#isQueued = false
      const build = await this.#build().catch(({ message }: Error) => err(refused(message)))
      if (!this.#abort.signal.aborted) this.#options.onBuild(build)
    })
  }

  async #build(): Promise<Result<StoreBuild, Failure>> {
    const output = await this.#tool.run()
    if (!output.ok) return output
    // Copy the jar, because the next build overwrites it.
    const jar = this.#temporaryPath('jar')
    copyFileSync(output.value.jar, jar)
    return ok(() => this.#store(jar, output.value.classPath))
  }

  async #store(jar: string, classPath: readonly string[]): Promise<Result<unknown, Failure>> {
    const dependencies: Gav[] = []
    for (const path of classPath) {
      const dependency = dependencyOf(path)
      dependencies.push(dependency)
      // The jar of a sibling module can change while its path stays the same.
      const modifiedMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
      const isAetherLibrary = dependency.group === JAVA_LIBRARY.groupId
      if (isAetherLibrary || this.#uploadedModifiedMs.get(path) === modifiedMs) continue
      const stored = await this.#deploy(path, dependency, [])
      if (!stored.ok) return stored
      this.#uploadedModifiedMs.set(path, modifiedMs)
    }
    const artifact = this.#options.project.artifactId
    return this.#deploy(jar, { group: DEV_GROUP, artifact, version: DEV_VERSION }, dependencies)
  }

  #deploy(jar: string, gav: Gav, dependencies: readonly Gav[]): Promise<Result<unknown, Failure>> {
    const pom = this.#temporaryPath('pom')
    writeFileSync(pom, pomOf(gav, dependencies))
    return deploy(jar, { ...gav, pom }, this.#options.session)
  }

  #temporaryPath(extension: string): string {
    const { directory, project } = this.#options
    return join(directory, `${project.artifactId}.${extension}`)
  }
}

/**
 * Returns the coordinates for a dependency. The Aether library keeps its real coordinates, because
 * the node already has it. Other jars get coordinates derived from their path.
 */
function dependencyOf(path: string): Gav {
  const { groupId, artifactId } = JAVA_LIBRARY
  const [, version] = new RegExp(`^${artifactId}-(\\d.*)\\.jar$`).exec(basename(path)) ?? []
  if (version !== undefined) return { group: groupId, artifact: artifactId, version }
  const digest = createHash('sha256').update(path).digest('hex').slice(0, 8)
  const name = basename(path, '.jar').replace(/[^\w.-]/g, '-')
  return { group: `${DEV_GROUP}.lib`, artifact: `${name}-${digest}`, version: DEV_VERSION }
}

function pomOf(own: Gav, dependencies: readonly Gav[]): string {
  const coordinatesXml = ({ group, artifact, version }: Gav) =>
    `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`
  const list = dependencies
    .map((gav) => `<dependency>${coordinatesXml(gav)}</dependency>\n`)
    .join('')
  return `<project><modelVersion>4.0.0</modelVersion>${coordinatesXml(own)}\n<dependencies>\n${list}</dependencies></project>\n`
}
