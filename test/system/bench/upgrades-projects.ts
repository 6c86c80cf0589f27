/** Resolves small applications with Maven, before and after an upgrade, and runs them on a JVM. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { delimiter, join, relative, sep } from 'node:path'
import { libraryOf } from '../../../src/api-types/upgrades-text.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { compile, run } from '../../maven/compare/fixture.ts'

export type Application = {
  readonly name: string
  readonly parent?: string
  readonly bom?: string
  readonly needs: readonly string[]
  readonly excluded?: string
  /** The source of the class `Main`. */
  readonly source: string
  /** The versions that an upgrade forces, as `g:a:v`. */
  readonly forced?: readonly string[]
}

const ROOT = join(tmpdir(), 'aether-upgrades')
export const LIBRARIES = join(ROOT, 'repository')

const PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1'
const JVM_FLAGS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']
const RUN_MS_MAX = 180_000

const LINKAGE_ERROR =
  /java\.lang\.(?:NoSuch(?:Method|Field)|NoClassDefFound|AbstractMethod|IllegalAccess|IncompatibleClassChange|Instantiation|Verify|UnsupportedClassVersion)Error.*/

function maven(...args: string[]) {
  const env = { ...process.env, MAVEN_OPTS: JVM_FLAGS.join(' ') }
  const local = args.includes('-s') ? [] : [`-Dmaven.repo.local=${LIBRARIES}`]
  return run('mvn', ['-q', '-B', ...local, ...args], { cwd: ROOT, env })
}

function idsOf(name: string): string {
  const [group, artifact, version] = name.split(':')
  const ids = `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>`
  return version ? `${ids}<version>${version}</version>` : ids
}

export function pomOf(application: Application, name = application.name): string {
  const { parent, bom, needs, excluded, forced = [] } = application
  const force = (it) => forced.findLast((other) => libraryOf(other) === libraryOf(it)) ?? it
  const entry = (it, more = '') => `<dependency>${idsOf(force(it))}${more}</dependency>`
  const exclusion = excluded && `<exclusions><exclusion>${idsOf(excluded)}</exclusion></exclusions>`
  const managed = forced.map((it) => entry(it))
  if (bom) managed.push(entry(bom, '<type>pom</type><scope>import</scope>'))
  return `<project><modelVersion>4.0.0</modelVersion>
    ${parent ? `<parent>${idsOf(force(parent))}<relativePath/></parent>` : ''}
    ${idsOf(`com.acme:${name}:1`)}
    <dependencyManagement><dependencies>${managed.join('')}</dependencies></dependencyManagement>
    <dependencies>${needs.map((it) => entry(it, exclusion)).join('')}</dependencies></project>`
}

const moduleOf = (application) => hash('sha1', pomOf(application) + application.source)
const fileOf = (application, name) => join(ROOT, moduleOf(application), name)

export const isResolved = (application) => existsSync(fileOf(application, 'class-path'))

/** Resolves the applications in one build. Those that Maven rejects remain unresolved. */
export async function resolveAll(applications: readonly Application[]): Promise<void> {
  const missing = applications.filter((it) => !isResolved(it))
  if (missing.length > 0) await resolve(missing, '--fail-never', '-Dmdep.outputFile=class-path')
}

/** Resolves with an empty local repository, so that the mirror caches what a build downloads. */
export async function resolveThrough(url: string, applications, scratch: string): Promise<void> {
  const settings = join(scratch, 'settings.xml')
  const mirror = `<mirror><id>aether</id><mirrorOf>*</mirrorOf><url>${url}</url></mirror>`
  writeFileSync(settings, `<settings><mirrors>${mirror}</mirrors></settings>`)
  await resolve(applications, '-s', settings, `-Dmaven.repo.local=${join(scratch, 'maven')}`)
}

async function resolve(applications: readonly Application[], ...flags: string[]) {
  for (const it of applications) {
    mkdirSync(fileOf(it, ''), { recursive: true })
    writeFileSync(fileOf(it, 'pom.xml'), pomOf(it, moduleOf(it)))
  }
  const modules = [...new Set(applications.map((it) => `<module>${moduleOf(it)}</module>`))]
  const reactor = `<project><modelVersion>4.0.0</modelVersion>${idsOf('com.acme:all:1')}
    <packaging>pom</packaging><modules>${modules.join('')}</modules></project>`
  writeFileSync(join(ROOT, 'all.xml'), reactor)
  const goal = [`${PLUGIN}:build-classpath`, '-DincludeScope=runtime']
  console.log((await maven('-f', 'all.xml', ...flags, ...goal)).stdout)
}

export function classPathOf(application: Application): string[] {
  return readFileSync(fileOf(application, 'class-path'), 'utf8').split(delimiter)
}

/** Lists the libraries on the class path as `g:a:v`. */
export function librariesOf(application: Application): string[] {
  return classPathOf(application).map((jar) => {
    const parts = relative(LIBRARIES, jar).split(sep)
    return [parts.slice(0, -3).join('.'), ...parts.slice(-3, -1)].join(':')
  })
}

/** Compiles the application, unless an earlier run has. Returns its class files. */
export async function compileMain(application: Application) {
  const cwd = fileOf(application, 'classes')
  if (existsSync(fileOf(application, 'outcome.json'))) {
    return globSync('**/*.class', { cwd }).map((it) => [it, readFileSync(join(cwd, it))])
  }
  const sources = { 'com/acme/Main.java': `package com.acme; ${application.source}` }
  return compile(cwd, sources, classPathOf(application).join(delimiter))
}

/** Runs the compiled application on the class path of `upgraded`, once. */
export async function outcomeOf(application: Application, upgraded = application) {
  const kept = fileOf(upgraded, 'outcome.json')
  if (existsSync(kept)) return JSON.parse(readFileSync(kept, 'utf8'))
  const classPath = [fileOf(application, 'classes'), ...classPathOf(upgraded)].join(delimiter)
  const options = { cwd: fileOf(upgraded, ''), timeout: RUN_MS_MAX, maxBuffer: 64e6 }
  const ended = await run('java', [...JVM_FLAGS, '-cp', classPath, 'com.acme.Main'], options).catch(
    (failure) => failure,
  )
  const output = ended.stderr + ended.stdout
  const error = LINKAGE_ERROR.exec(output)?.[0]
  const failure = { kind: error ? 'linkage error' : 'other error', detail: error ?? output }
  const outcome = ended instanceof Error ? failure : { kind: 'runs' }
  writeFileSync(kept, JSON.stringify(outcome))
  return outcome
}

export function shuffled(names: readonly string[], seed: string): string[] {
  const ranks = new Map(names.map((name) => [name, hash('sha256', `${seed} ${name}`)]))
  return names.toSorted((a, b) => ranks.get(a).localeCompare(ranks.get(b)))
}

const fetchFile = (name) => maven(`${PLUGIN}:get`, `-Dartifact=${name}`, '-Dtransitive=false')

export async function publishedVersions(library: string): Promise<string[]> {
  const [groupId, artifactId] = library.split(':')
  const list = join(LIBRARIES, ...groupId.split('.'), artifactId, 'maven-metadata-central.xml')
  if (!existsSync(list)) await fetchFile(`${library}:RELEASE:pom`)
  return readFileSync(list, 'utf8').match(/(?<=<version>)[^<]+/g)
}

/** Spares Maven the files that it has missed before, and the jars of parents. */
function mayExist(file: string): boolean {
  if (!/(?<!-sources)\.(?:jar|pom)$/.test(file) || existsSync(`${file}.lastUpdated`)) return false
  const pom = file.replace(/\.jar$/, '.pom')
  return !existsSync(pom) || !readFileSync(pom, 'utf8').includes('<packaging>pom<')
}

/** Serves Maven's local repository, and lets Maven fetch the POMs and jars that it lacks. */
export async function startUpstream() {
  const server = createServer(async (request, response) => {
    const path = request.url.slice(1)
    const file = join(LIBRARIES, path)
    if (!existsSync(file) && mayExist(file)) {
      const { groupId, artifactId, version, extension, classifier } = parseLayout(path).coordinates
      const name = [groupId, artifactId, version, extension, classifier].filter(Boolean).join(':')
      await fetchFile(name).catch(() => console.log(`Maven cannot fetch ${name}`))
    }
    if (existsSync(file) && /\.(?:jar|pom|sha1)$/.test(path)) response.end(readFileSync(file))
    else response.writeHead(404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    close: async () => server.close().closeAllConnections(),
  }
}
