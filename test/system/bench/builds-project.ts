/** The Spring service of `examples/bookstore`, as Maven and Gradle build it on a new CI machine. */
import { hash } from 'node:crypto'
import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mavenSnippets } from '../../../src/base/build-settings/maven.ts'
import { PARALLEL_PROPERTIES } from '../../../src/base/build-settings/maven-parallel.ts'
import { DEFAULT_ID, NO_PROXIES } from '../../../src/base/build-settings/snippet.ts'
import { run } from '../clients/maven.ts'

const EXAMPLE = join(import.meta.dirname, '../../../examples/bookstore')

/** Where Gradle keeps what it has resolved, below its home. */
const GRADLE_MODULES = 'caches/modules-2'

export type Tool = 'Maven' | 'Maven --parallel' | 'Gradle'

export class Project {
  readonly #directory: string
  readonly #mavenLocal: string
  readonly #gradleHome: string
  readonly #mvn: string

  constructor(scratch: string, mvn = 'mvn') {
    this.#mvn = mvn
    this.#directory = join(scratch, 'bookstore')
    this.#mavenLocal = join(scratch, 'maven-local')
    this.#gradleHome = join(scratch, 'gradle-home')
    for (const name of ['pom.xml', 'src']) {
      cpSync(join(EXAMPLE, name), join(this.#directory, name), { recursive: true })
    }
    writeFileSync(join(this.#directory, 'settings.gradle'), "rootProject.name = 'bookstore'\n")
  }

  /**
   * Builds with nothing resolved or compiled, and resolves with the seconds that it took. Without
   * a server's `origin`, the tool uses its own default repository.
   */
  async build(tool: Tool, origin?: string): Promise<number> {
    const left = [this.#mavenLocal, join(this.#gradleHome, GRADLE_MODULES)]
    const outputs = ['target', 'build', '.gradle'].map((name) => join(this.#directory, name))
    for (const path of [...left, ...outputs]) rmSync(path, { recursive: true, force: true })
    return this.buildAgain(tool, origin, [])
  }

  /** The same with what earlier builds have left, and with further goals or flags. */
  async buildAgain(
    tool: Tool,
    origin: string | undefined,
    more: readonly string[],
  ): Promise<number> {
    const [program, ...args] =
      tool === 'Gradle' ? this.#gradle(origin) : this.#maven(origin, tool === 'Maven --parallel')
    const startMs = performance.now()
    const { code, output } = await run(program, [...args, ...more], { cwd: this.#directory })
    if (code !== 0)
      throw new Error(`${tool} fails with ${origin ?? 'its own repository'}:\n${output}`)
    return (performance.now() - startMs) / 1_000
  }

  /** Fills `repository` with the files of the builds and their checksums, and lists the files. */
  async fetchInto(repository: string, includesGradle: boolean): Promise<string[]> {
    // This build skips no POM, so it fetches everything that a plain build needs.
    await this.build('Maven --parallel')
    cpSync(this.#mavenLocal, repository, { recursive: true })
    if (includesGradle) await this.#fetchForGradle(repository)
    const files = globSync('**/*.{jar,pom,module}', { cwd: repository })
    for (const path of files.map((file) => join(repository, file))) {
      writeFileSync(`${path}.sha1`, hash('sha1', readFileSync(path)))
    }
    return files
  }

  async #fetchForGradle(repository: string): Promise<void> {
    await this.build('Gradle')
    const modules = join(this.#gradleHome, GRADLE_MODULES, 'files-2.1')
    for (const path of globSync('*/*/*/*/*', { cwd: modules })) {
      const [group, artifact, version, , name] = path.split('/')
      const directory = join(repository, ...group.split('.'), artifact, version)
      cpSync(join(modules, path), join(directory, name))
    }
  }

  #maven(origin: string | undefined, isParallel: boolean): string[] {
    const command = [this.#mvn, '--batch-mode', `-Dmaven.repo.local=${this.#mavenLocal}`, 'package']
    if (origin === undefined) {
      const properties = isParallel ? Object.entries(PARALLEL_PROPERTIES) : []
      return [...command, ...properties.map(([name, value]) => `-D${name}=${value}`)]
    }
    const settings = join(this.#directory, 'settings.xml')
    const [{ text }] = mavenSnippets({
      id: DEFAULT_ID,
      baseUrl: origin,
      mayRead: true,
      mayDeploy: true,
      mirrorOf: '*',
      proxies: NO_PROXIES,
      isParallel,
    })
    writeFileSync(settings, text)
    return [...command, '--settings', settings]
  }

  #gradle(origin: string | undefined): string[] {
    const repository =
      origin === undefined
        ? 'mavenCentral()'
        : `maven { url = '${origin}/repository/public'; allowInsecureProtocol = true }`
    writeFileSync(join(this.#directory, 'build.gradle'), buildScript(repository))
    const flags = ['--no-daemon', '--gradle-user-home', this.#gradleHome]
    return ['gradle-current', ...flags, 'distTar']
  }
}

/** The dependencies of the POM, and a task that needs all their jars. */
function buildScript(repository: string): string {
  const pom = readFileSync(join(EXAMPLE, 'pom.xml'), 'utf8')
  const boot = /<parent>.*?<version>(.*?)</s.exec(pom)?.[1]
  const dependencies = [...pom.matchAll(/<dependency>(.*?)<\/dependency>/gs)].map(([, inner]) => {
    const parts = [...inner.matchAll(/>([^<\s]+)</g)].map(([, part]) => part)
    return `  implementation '${parts.join(':')}'`
  })
  return `plugins { id 'application' }
application { mainClass = 'com.acme.bookstore.Bookstore' }
repositories { ${repository} }
dependencies {
  implementation platform('org.springframework.boot:spring-boot-dependencies:${boot}')
${dependencies.join('\n')}
}
`
}
