import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { withoutSettings } from '../../support/fixture/environment.ts'
import { MAVEN_OPTS, SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { withLock } from '../../support/fixture/port.ts'
import { rounds } from '../../support/fixture/seed.ts'

/** Why Maven cannot be run here; undefined when it can. */
export function missingMaven(): string | undefined {
  if (!isInstalled('java', '-version')) return 'java is not installed'
  return isInstalled('which', 'mvn') ? undefined : 'mvn is not installed'
}

/** Whether a program runs with this argument. */
export function isInstalled(command: string, argument: string): boolean {
  return spawnSync(command, [argument]).status === 0
}

export type Run = { readonly code: number | null; readonly output: string }

/** Hides the variables by which Maven 4 detects a CI server, where it logs no downloads. */
const OUTSIDE_CI = {
  CI: undefined,
  CIRCLECI: undefined,
  GITHUB_ACTIONS: undefined,
  TEAMCITY_VERSION: undefined,
  TRAVIS: undefined,
  WORKSPACE: undefined,
}

/** Runs a program to its end, its two outputs as one text. */
export function run(
  command: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly env?: Readonly<Record<string, string>> },
): Promise<Run> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: { MAVEN_OPTS, ...withoutSettings(), ...OUTSIDE_CI, ...options.env },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    const collect = (text: string) => {
      output += text
    }
    child.stdout.setEncoding('utf8').on('data', collect)
    child.stderr.setEncoding('utf8').on('data', collect)
    child.on('error', reject)
    child.on('close', (code) => resolve({ code, output }))
  })
}

/** One release of each supported Maven line. */
export const MAVEN_VERSIONS = ['3.8.8', '3.9.16', '3.10.3', '4.0.0-rc-5']

/** The versions for a test that depends on Maven's version: all of them only in `test:search`. */
export const TESTED_MAVENS = rounds([MAVEN_VERSIONS[2]], MAVEN_VERSIONS)

/** The same, without Maven 3.8. */
export const TESTED_NEWER_MAVENS = TESTED_MAVENS.filter((version) => version !== MAVEN_VERSIONS[0])

/** The group of everything that these tests deploy, and its directory. */
export const GROUP = 'com.example.clients'
export const GROUP_PATH = GROUP.replaceAll('.', '/')

/**
 * Plugins that Maven has fetched from its own upstream; kept from run to run. A build in it needs
 * the lock `maven-plugins`: two processes of Maven 3.8 download a file under the same name.
 */
export const PLUGIN_CACHE = join(tmpdir(), 'aether-test-maven-plugins')

/** Files that come and go in a local repository while Maven downloads. */
const TRANSIENT_FILE = /\.(?:part|lock|tmp|lastUpdated)$|-in-progress$/

/** What the site plugin needs, which is as much again: apart, since the other one is copied for each build. */
const SITE_CACHE = join(tmpdir(), 'aether-test-maven-site')

const DEPENDENCY_PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin:2.8'
const SITE_PLUGIN = 'org.apache.maven.plugins:maven-site-plugin:3.21.0'

/** Only with this does the site plugin upload over HTTP. */
const SITE_WAGON = `<build><extensions><extension>
    <groupId>org.apache.maven.wagon</groupId><artifactId>wagon-webdav-jackrabbit</artifactId><version>3.5.3</version>
  </extension></extensions></build>`

const SMALL_HEAP = { MAVEN_OPTS: `${MAVEN_OPTS} -Xmx256m` }

/**
 * Maven 3.10 and 4 contact every repository that any POM names. This extends Maven's own blocker of
 * HTTP repositories to all but Central and loopback. A user's mirrors still take precedence.
 */
function blockOtherRepositories(settings: string): void {
  const blocked = '<mirrorOf>external:*,!central</mirrorOf>'
  const xml = readFileSync(settings, 'utf8').replace(
    '<mirrorOf>external:http:*</mirrorOf>',
    blocked,
  )
  if (!xml.includes(blocked)) throw new Error(`${settings} has no mirror that blocks repositories`)
  writeFileSync(settings, xml)
}

/** Projects and local repositories below one directory, and the server that they deploy to. */
export class Maven {
  readonly #directory: string
  readonly #url: string
  readonly #program: string
  #count = 0

  constructor(directory: string, url: string, program = 'mvn') {
    this.#directory = directory
    this.#url = url
    this.#program = program
  }

  get program(): string {
    return this.#program
  }

  /** Another version of Maven, which this one fetches. */
  async fetchMaven(version: string): Promise<Maven> {
    const directory = join(this.#directory, `maven-${version}`)
    const home = join(directory, `apache-maven-${version}`)
    const program = join(home, 'bin', 'mvn')
    if (!existsSync(program)) {
      const zip = await this.#fetch(`org.apache.maven:apache-maven:${version}:zip:bin`)
      mkdirSync(directory, { recursive: true })
      const options = SHORT_LIVED.map((option) => `-J${option}`)
      execFileSync('jar', [...options, 'xf', zip], { cwd: directory })
      chmodSync(program, 0o755)
      blockOtherRepositories(join(home, 'conf', 'settings.xml'))
    }
    return new Maven(directory, this.#url, program)
  }

  /** Fetches these `group:artifact:version` with all that they need; resolves with their class path. */
  async fetchLibraries(libraries: readonly string[]): Promise<string> {
    const dependencies = libraries.map((library) => {
      const [group, artifact, version] = library.split(':')
      return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`
    })
    const body = `<dependencies>${dependencies.join('')}</dependencies>`
    const pom = this.pom({ artifactId: 'libraries', version: '1.0', body })
    const project = this.project({ 'pom.xml': pom })
    const goal = `${DEPENDENCY_PLUGIN}:copy-dependencies`
    const { code, output } = await this.#mvn(project, [goal], PLUGIN_CACHE)
    if (code !== 0) throw new Error(`${libraries} cannot be fetched:\n${output}`)
    return join(project, 'target', 'dependency', '*')
  }

  /** Fetches `group:artifact:version:extension:classifier`; resolves with the path of a copy. */
  async fetchFile(coordinates: string): Promise<string> {
    const cached = await this.#fetch(coordinates)
    const copy = join(this.project({}), basename(cached))
    cpSync(cached, copy)
    return copy
  }

  /** Resolves with the path in `PLUGIN_CACHE`. Maven runs only if the file is not there yet. */
  async #fetch(coordinates: string): Promise<string> {
    const [group, artifact, version, extension, classifier] = coordinates.split(':')
    const name = `${artifact}-${version}-${classifier}.${extension}`
    const path = join(PLUGIN_CACHE, ...group.split('.'), artifact, version, name)
    if (existsSync(path)) return path
    const flags = [`-Dartifact=${coordinates}`, `-DoutputDirectory=${this.project({})}`]
    const copy = `${DEPENDENCY_PLUGIN}:copy`
    const { code, output } = await this.#mvn(this.#directory, [copy, ...flags], PLUGIN_CACHE)
    if (code !== 0) throw new Error(`${coordinates} cannot be fetched:\n${output}`)
    return path
  }

  /** Lets Maven fetch the plugins of a build, so that no test waits for them. Once for each Maven. */
  async fetchPlugins(): Promise<Run> {
    const version = await run(this.#program, ['--version'], { cwd: tmpdir(), env: SMALL_HEAP })
    const release = /Apache Maven \S+/.exec(version.output)?.[0] ?? version.output
    const marker = join(PLUGIN_CACHE, `fetched-${hash('sha1', release)}`)
    if (existsSync(marker)) return version
    const fetched = await this.#buildWithPlugins()
    if (fetched.code === 0) writeFileSync(marker, '')
    return fetched
  }

  async #buildWithPlugins(): Promise<Run> {
    const project = this.project({ 'pom.xml': this.pom({ artifactId: 'warm-up', version: '1.0' }) })
    const target = `-DaltDeploymentRepository=here::default::file://${this.#directory}/warm-up`
    const deployed = await this.#mvn(project, ['deploy', target], PLUGIN_CACHE)
    if (deployed.code !== 0) return deployed
    const file = [
      `-Dfile=${project}/pom.xml`,
      `-DpomFile=${project}/pom.xml`,
      '-DrepositoryId=here',
    ]
    const url = `-Durl=file://${this.#directory}/warm-up-2`
    return this.#mvn(project, ['deploy:deploy-file', ...file, url], PLUGIN_CACHE)
  }

  /** A new directory with these files. */
  project(files: Readonly<Record<string, string>>): string {
    this.#count += 1
    const project = join(this.#directory, `project${this.#count}`)
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(project, name)), { recursive: true })
      writeFileSync(join(project, name), text)
    }
    return project
  }

  /** A local repository that has the plugins and nothing of what is tested. */
  localRepository(): string {
    this.#count += 1
    const repository = join(this.#directory, `local${this.#count}`)
    for (const entry of readdirSync(PLUGIN_CACHE, { recursive: true, withFileTypes: true })) {
      const source = join(entry.parentPath, entry.name)
      const path = relative(PLUGIN_CACHE, source)
      if (!entry.isFile() || path.startsWith(GROUP_PATH) || TRANSIENT_FILE.test(path)) continue
      const target = join(repository, path)
      mkdirSync(dirname(target), { recursive: true })
      // Maven never writes into a file that it has downloaded.
      if (/\.(?:jar|pom|zip)(?:\.sha1)?$/.test(path)) linkSync(source, target)
      else copyFileSync(source, target)
    }
    return repository
  }

  /** Runs Maven in a project, with a new local repository unless one is given. */
  mvn(project: string, args: readonly string[], repository = this.localRepository()): Promise<Run> {
    return this.#mvn(project, args, repository)
  }

  /** Deploys these files as the site of a project to a directory of `releases`, as `mvn site:deploy` does. */
  deploySite(directory: string, files: Readonly<Record<string, string>>): Promise<Run> {
    const pom = this.pom({ artifactId: 'site', version: '1.0', packaging: 'pom', body: SITE_WAGON })
    const site = `<site><id>aether</id><url>dav:${this.#url}/repository/releases/${directory}</url></site>`
    const pages = Object.entries(files).map(([name, text]) => [`target/site/${name}`, text])
    const project = this.project({
      ...Object.fromEntries(pages),
      'pom.xml': pom.replace('</distributionManagement>', `${site}$&`),
    })
    return this.#mvn(project, [`${SITE_PLUGIN}:deploy`], SITE_CACHE)
  }

  /** A POM that deploys to the server and resolves from its repository `public`. */
  pom({ artifactId, version, packaging = 'jar', url = this.#url, body = '' }: Pom): string {
    return `<project xmlns="http://maven.apache.org/POM/4.0.0">
      <modelVersion>4.0.0</modelVersion>
      <groupId>${GROUP}</groupId>
      <artifactId>${artifactId}</artifactId>
      <version>${version}</version>
      <packaging>${packaging}</packaging>
      <properties><project.build.sourceEncoding>UTF-8</project.build.sourceEncoding></properties>
      <distributionManagement>
        <repository><id>aether</id><url>${url}/repository/releases</url></repository>
        <snapshotRepository><id>aether</id><url>${url}/repository/snapshots</url></snapshotRepository>
      </distributionManagement>
      <repositories>
        <repository>
          <id>aether</id><url>${url}/repository/public</url>
          <releases><enabled>true</enabled></releases><snapshots><enabled>true</enabled></snapshots>
        </repository>
      </repositories>
      ${body}
    </project>`
  }

  #mvn(project: string, args: readonly string[], repository: string): Promise<Run> {
    const flags = ['-B', '-e', `-Dmaven.repo.local=${repository}`, '-Dmaven.test.skip=true']
    const build = () => run(this.#program, [...flags, ...args], { cwd: project, env: SMALL_HEAP })
    return repository === PLUGIN_CACHE ? withLock('maven-plugins', build) : build()
  }
}

export type Pom = {
  readonly artifactId: string
  readonly version: string
  readonly packaging?: string
  /** Where to deploy instead. */
  readonly url?: string
  /** Further elements. */
  readonly body?: string
}

export function dependency(
  artifactId: string,
  version: string,
  more: Readonly<Record<string, string>> = {},
): string {
  const others = Object.entries(more).map(([name, text]) => `<${name}>${text}</${name}>`)
  return `<dependencies><dependency>
      <groupId>${GROUP}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>
      ${others.join('')}
    </dependency></dependencies>`
}
