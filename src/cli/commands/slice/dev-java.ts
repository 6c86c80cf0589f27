import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  type FSWatcher,
  globSync,
  readFileSync,
  statSync,
  watch,
  writeFileSync,
} from 'node:fs'
import { basename, delimiter, dirname, join, sep } from 'node:path'
import { JAVA_LIBRARY } from '../../../base/java-library.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Session } from '../../client/session.ts'
import { type Failure, refused } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import { deploy } from '../deploy/deploy.ts'
import { readFromJar } from '../deploy/jar.ts'
import { DEV_GROUP, DEV_VERSION } from './dev-blueprint.ts'
import type { Project } from './project.ts'

/** Stores the latest build on the node. */
export type StoreBuild = () => Promise<Result<unknown, Failure>>

export type JavaWatchOptions = {
  readonly project: Project
  readonly session: Session
  /** For temporary files. */
  readonly directory: string
  readonly built: (build: Result<StoreBuild, Failure>) => void
}

type Gav = { readonly group: string; readonly artifact: string; readonly version: string }

/** Editors write a file in several steps, and refactorings many files. */
const SETTLE_MS = 100

/**
 * Has Maven build a slice now, and after each change of its POM or of `src/main`. The jars that
 * Maven has resolved are stored with it, so the node needs no upstream.
 */
export class JavaWatch {
  readonly #options: JavaWatchOptions
  readonly #watchers: FSWatcher[]
  readonly #ending = new AbortController()
  #builds = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  #isWaiting = false
  /** The POM for which `#classPath` was resolved. */
  #resolvedPom = ''
  #classPath: readonly string[] = []
  readonly #stored = new Set<string>()

  constructor(options: JavaWatchOptions) {
    this.#options = options
    const { folder } = options.project
    const sources = join(folder, 'src/main')
    this.#watchers = [
      watch(folder, (_, name) => name === 'pom.xml' && this.#changed()),
      ...(existsSync(sources) ? [watch(sources, { recursive: true }, () => this.#changed())] : []),
    ]
    // A folder that is removed while it is being read.
    for (const watcher of this.#watchers) watcher.on('error', () => this.#changed())
    this.#enqueue()
  }

  /** Ends a build that is under way too. */
  async dispose(): Promise<void> {
    clearTimeout(this.#timer)
    for (const watcher of this.#watchers) watcher.close()
    this.#ending.abort()
  }

  #changed(): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#enqueue(), SETTLE_MS)
  }

  /** One build at a time, and one more for all changes meanwhile. */
  #enqueue(): void {
    if (this.#isWaiting) return
    this.#isWaiting = true
    this.#builds = this.#builds.then(async () => {
      this.#isWaiting = false
      const build = await this.#build().catch(({ message }: Error) => err(refused(message)))
      if (!this.#ending.signal.aborted) this.#options.built(build)
    })
  }

  async #build(): Promise<Result<StoreBuild, Failure>> {
    const { folder, artifactId } = this.#options.project
    const pom = readFileSync(join(folder, 'pom.xml'), 'latin1')
    const list = this.#temporary('classpath')
    const resolving = ['dependency:build-classpath', '-DincludeScope=runtime']
    const more = pom === this.#resolvedPom ? [] : [...resolving, `-Dmdep.outputFile=${list}`]
    const ran = await this.#maven(['package', '-Dmaven.test.skip=true', ...more])
    if (!ran.ok) return ran
    this.#resolvedPom = pom
    this.#classPath = readFileSync(list, 'utf8').trim().split(delimiter).filter(Boolean)
    const jar = await sliceJarIn(join(folder, 'target'))
    if (jar === undefined) {
      return err(refused(`Maven has made no jar of ${artifactId} with a Slice-Class in target`))
    }
    // The next build rewrites the original.
    const copy = this.#temporary('jar')
    copyFileSync(jar, copy)
    return ok(() => this.#store(copy))
  }

  #maven(args: readonly string[]): Promise<Result<void, Failure>> {
    const { project, session } = this.#options
    const { env } = session.surroundings
    const wrapper = join(project.folder, 'mvnw')
    const options = {
      cwd: project.folder,
      // A JVM that lives for seconds is faster without the optimising compiler.
      env: { ...env, MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${env['MAVEN_OPTS'] ?? ''}` },
      signal: this.#ending.signal,
    }
    const all = ['-B', '-q', `-Daether.url=${session.server.url}`, ...args]
    return new Promise((resolve) => {
      execFile(existsSync(wrapper) ? wrapper : 'mvn', all, options, (error, stdout, stderr) => {
        if (error === null) resolve(ok(undefined))
        else if (error.code === 'ENOENT') resolve(err(NO_MAVEN))
        else {
          const lines = errorsIn(`${stdout}${stderr}`, project.folder)
          resolve(err({ ...refused(`${project.artifactId} cannot be built:`), lines }))
        }
      })
    })
  }

  async #store(jar: string): Promise<Result<unknown, Failure>> {
    const dependencies: Gav[] = []
    for (const path of this.#classPath) {
      const dependency = dependencyOf(path)
      dependencies.push(dependency)
      if (dependency.group === JAVA_LIBRARY.groupId || this.#stored.has(path)) continue
      const stored = await this.#deploy(path, dependency, [])
      if (!stored.ok) return stored
      this.#stored.add(path)
    }
    const artifact = this.#options.project.artifactId
    return this.#deploy(jar, { group: DEV_GROUP, artifact, version: DEV_VERSION }, dependencies)
  }

  #deploy(jar: string, gav: Gav, dependencies: readonly Gav[]): Promise<Result<unknown, Failure>> {
    const pom = this.#temporary('pom')
    writeFileSync(pom, pomOf(gav, dependencies))
    return deploy(jar, { ...gav, pom }, this.#options.session)
  }

  #temporary(extension: string): string {
    const { directory, project } = this.#options
    return join(directory, `${project.artifactId}.${extension}`)
  }
}

const NO_MAVEN = refused(
  'mvn is not on the PATH, which builds slices in Java',
  `Install Maven and JDK ${JAVA_LIBRARY.javaLeast} or newer, or add the Maven wrapper to the project.`,
)

/** The library keeps its name, since the node has it. Other jars are named by their files. */
function dependencyOf(path: string): Gav {
  const { groupId, artifactId, directory } = JAVA_LIBRARY
  if (path.replaceAll(sep, '/').includes(`/${directory}/`)) {
    return { group: groupId, artifact: artifactId, version: basename(dirname(path)) }
  }
  const digest = createHash('sha256').update(path).digest('hex').slice(0, 8)
  const name = basename(path, '.jar').replace(/[^\w.-]/g, '-')
  return { group: `${DEV_GROUP}.lib`, artifact: `${name}-${digest}`, version: DEV_VERSION }
}

function pomOf(own: Gav, dependencies: readonly Gav[]): string {
  const named = ({ group, artifact, version }: Gav) =>
    `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`
  const list = dependencies.map((it) => `<dependency>${named(it)}</dependency>\n`).join('')
  return `<project><modelVersion>4.0.0</modelVersion>${named(own)}\n<dependencies>\n${list}</dependencies></project>\n`
}

/** The newest one, since those of earlier versions stay there. */
async function sliceJarIn(target: string): Promise<string | undefined> {
  const jars = globSync('*.jar', { cwd: target }).map((name) => join(target, name))
  for (const jar of jars.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)) {
    const manifest = await readFromJar(jar, /^META-INF\/MANIFEST\.MF$/)
    if (/^Slice-Class: /im.test(new TextDecoder().decode(manifest))) return jar
  }
  return undefined
}

/** Maven's errors, without their repetition and its advice about its own flags. */
function errorsIn(output: string, folder: string): readonly string[] {
  const [report = ''] = output.split(/\[ERROR\] +(?:-> \[Help 1\]|Failed .*Compilation failure)/)
  return (report.trim() === '' ? output : report)
    .replace(/\p{Cc}\[\d*m/gu, '')
    .split('\n')
    .map((line) => plain(line.replace(/^\[ERROR\] ?/, '').replaceAll(folder + sep, '')))
    .filter((line) => line.trim() !== '' && !line.startsWith('COMPILATION ERROR'))
}
