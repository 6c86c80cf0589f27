/** A service, as Maven and Gradle build it on a new CI machine. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { mavenSnippets } from '../../../src/base/build-settings/maven.ts'
import { DEFAULT_ID, NO_PROXIES } from '../../../src/base/build-settings/snippet.ts'
import { run } from '../clients/maven.ts'
import { QUARKUS_PROJECT } from '../clients/quarkus.ts'

const EXAMPLE = join(import.meta.dirname, '../../../examples/bookstore')

/** Where Gradle keeps what it has resolved, below its home. */
const GRADLE_MODULES = 'caches/modules-2'

export type Tool = 'Maven' | 'Maven --parallel' | 'Gradle'

/** Each writes a project into a directory. Gradle can build only the first. */
const PROJECTS: Readonly<Record<string, (directory: string) => void>> = {
  bookstore(directory) {
    for (const name of ['pom.xml', 'src']) {
      cpSync(join(EXAMPLE, name), join(directory, name), { recursive: true })
    }
  },
  quarkus(directory) {
    for (const [path, text] of Object.entries(QUARKUS_PROJECT)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), text)
    }
  },
}

export class Project {
  readonly #directory: string
  readonly #mavenLocal: string
  readonly #gradleHome: string
  readonly #mvn: string

  /** `name` is one of `PROJECTS`, or the directory of another Maven project. */
  constructor(scratch: string, mvn = 'mvn', name = 'bookstore') {
    this.#mvn = mvn
    this.#directory = join(scratch, 'project')
    this.#mavenLocal = join(scratch, 'maven-local')
    this.#gradleHome = join(scratch, 'gradle-home')
    if (name in PROJECTS) PROJECTS[name](this.#directory)
    else cpSync(name, this.#directory, { recursive: true })
    writeFileSync(join(this.#directory, 'settings.gradle'), "rootProject.name = 'bookstore'\n")
  }

  /** Builds with nothing resolved or compiled, and resolves with the seconds that it took. */
  async build(tool: Tool, origin: string): Promise<number> {
    const left = [this.#mavenLocal, join(this.#gradleHome, GRADLE_MODULES)]
    const outputs = ['target', 'build', '.gradle'].map((name) => join(this.#directory, name))
    for (const path of [...left, ...outputs]) rmSync(path, { recursive: true, force: true })
    return this.buildAgain(tool, origin, [])
  }

  /** The same with what earlier builds have left, and with further goals or flags. */
  async buildAgain(tool: Tool, origin: string, more: readonly string[]): Promise<number> {
    const [program, ...args] =
      tool === 'Gradle' ? this.#gradle(origin) : this.#maven(origin, tool === 'Maven --parallel')
    const startMs = performance.now()
    const { code, output } = await run(program, [...args, ...more], { cwd: this.#directory })
    if (code !== 0) throw new Error(`${tool} fails with ${origin}:\n${output}`)
    return (performance.now() - startMs) / 1_000
  }

  /** Returns the number of POMs, jars and module files that the latest build has downloaded. */
  countFiles(tool: Tool): number {
    const cwd = tool === 'Gradle' ? join(this.#gradleHome, GRADLE_MODULES) : this.#mavenLocal
    return globSync('**/*.{pom,jar,module}', { cwd }).length
  }

  #maven(origin: string, isParallel: boolean): string[] {
    const command = [this.#mvn, '--batch-mode', `-Dmaven.repo.local=${this.#mavenLocal}`, 'package']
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

  #gradle(origin: string): string[] {
    const repository = `maven { url = '${origin}/repository/public'; allowInsecureProtocol = true }`
    writeFileSync(join(this.#directory, 'build.gradle'), buildScript(repository))
    const flags = ['--no-daemon', '--gradle-user-home', this.#gradleHome]
    // Gradle would otherwise copy the files that it finds in ~/.m2, after a HEAD request.
    return ['gradle-current', ...flags, `-Dmaven.repo.local=${this.#mavenLocal}`, 'distTar']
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
