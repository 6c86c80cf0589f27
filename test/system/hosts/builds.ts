/**
 * Real builds on the client of a test bed, with default HTTP settings. Each build is held after its
 * first requests, so that a test can make a node fail in the middle of all builds.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { GRADLE_OPTS, JVM_OPTS } from '../clients/gradle.ts'
import { GROUP, GROUP_PATH, type Maven, PLUGIN_CACHE, type Run } from '../clients/maven.ts'
import { PUBLIC_URL, type TestBed, until } from './bed.ts'

const RELEASES = `${PUBLIC_URL}/repository/releases`

/** Maven downloads imported POMs one by one, and needs no plugins for them. */
const BOMS = Array.from({ length: 30 }, (_, at) => `bom${at + 1}`)

/** Classifiers of the files that each deploy uploads. */
const CLASSIFIERS = Array.from({ length: 20 }, (_, at) => `part${at + 1}`)

/** Larger than HAProxy's buffer, and than the files that a node stores inside their record. */
const FILE_BYTES = 100_000

const DEPLOY_FILE = 'org.apache.maven.plugins:maven-deploy-plugin:3.1.1:deploy-file'

/** A build prints this line when it is held. */
const HELD = 'the build is held'

export type HeldBuild = {
  readonly ended: Promise<Run>
  /** URLs of the files that the build deploys. Each has the content of `Builds.file`. */
  readonly deploys: readonly string[]
}

export class Builds {
  readonly file = randomBytes(FILE_BYTES)
  readonly #bed: TestBed
  #heldDirectories: string[] = []
  #count = 0
  #localRepository = ''

  constructor(bed: TestBed) {
    this.#bed = bed
  }

  /** Fetches Maven's deploy plugin, and deploys the POMs that the builds download. */
  async prepare(maven: Maven): Promise<void> {
    await fetchDeployPlugin(maven)
    this.#localRepository = maven.localRepository()

    const { client, authority, token } = this.#bed
    // Maven would fetch the plugin again, since these files name another repository as its source.
    await client.administer(`find ${this.#localRepository} -name _remote.repositories -delete`)
    for (const name of BOMS) writeFileSync(join(client.directory, `${name}.pom`), pomOf(name))
    const uploads = BOMS.flatMap((name) => ['-T', `${name}.pom`, urlOf(name, '.pom')])
    const deploy = () => this.#bed.curl(['-u', `:${token}`, ...uploads])
    await until(async () => (await deploy()).stderr || undefined)
    const store = '-keystore trust.jks -storetype jks -storepass public'
    await client.administer(`keytool -importcert -noprompt -file ${authority} ${store}`)
  }

  async downloadWithMaven(program: string): Promise<HeldBuild> {
    const imports = BOMS.map(
      (name) =>
        `<dependency>${coordinatesOf(name)}<type>pom</type><scope>import</scope></dependency>`,
    )
    const body = `<dependencyManagement><dependencies>${imports.join('')}</dependencies></dependencyManagement>`
    const directory = this.#project({ 'pom.xml': pomOf('app', body) })
    const command = [program, '-Dmaven.repo.local=local', 'validate']
    const { ended } = await this.#startMaven(directory, command, 'Downloaded')
    return { ended, deploys: [] }
  }

  async deployWithMaven(program: string): Promise<HeldBuild> {
    const directory = this.#project({})
    const name = `deployed${this.#count}`
    const command = [
      program,
      `-Dmaven.repo.local=${this.#localRepository}`,
      ...deployArguments(name),
      `-Durl=${RELEASES}`,
      `-Dclassifiers=${CLASSIFIERS.join()}`,
      `-Dfiles=${CLASSIFIERS.map(() => 'file.zip').join()}`,
      `-Dtypes=${CLASSIFIERS.map(() => 'zip').join()}`,
    ]
    const { ended } = await this.#startMaven(directory, command, 'Uploaded')
    return { ended, deploys: deployedUrlsOf(name) }
  }

  /** Runs a build with two parallel projects, since one Gradle costs as much as four Mavens. */
  async downloadAndDeployWithGradle(program: string): Promise<HeldBuild> {
    const name = `published${++this.#count}`
    const directory = this.#project({
      'settings.gradle': "include 'download', 'deploy'",
      'download/build.gradle': `
        repositories { ${this.#gradleRepository} }
        tasks.register('run') { doLast {
          ${JSON.stringify(BOMS)}.eachWithIndex { name, at ->
            if (at == 1) { ${GRADLE_HOLD} }
            def pom = project.dependencies.create("${GROUP}:$name:1@pom")
            project.configurations.detachedConfiguration(pom).resolve()
          }
        } }`,
      'deploy/build.gradle': `
        plugins { id 'maven-publish' }
        publishing {
          repositories { ${this.#gradleRepository} }
          publications { files(MavenPublication) {
            groupId = '${GROUP}'; artifactId = '${name}'; version = '1'
            ${JSON.stringify(CLASSIFIERS)}.each { artifact source: '../file.zip', classifier: it }
          } }
        }
        tasks.withType(PublishToMavenRepository).configureEach { doFirst { ${GRADLE_HOLD} } }
        tasks.register('run') { dependsOn 'publish' }`,
    })
    const flags = ['--no-daemon', '--parallel', '--max-workers=2', '--gradle-user-home=../gradle']
    // Gradle would otherwise find the POMs of an earlier build in its cache.
    await this.#bed.client.administer('rm -rf gradle/caches/modules-2')
    const command = [program, ...flags, `-Dorg.gradle.jvmargs=${this.#javaOptions}`, 'run']
    const { ended } = await this.#start(directory, '"$@" 2>&1', command, 2)
    return { ended, deploys: deployedUrlsOf(name) }
  }

  /** Lets all held builds continue. */
  async resume(): Promise<void> {
    const directories = this.#heldDirectories.join(' ')
    this.#heldDirectories = []
    await this.#bed.client.administer(`for it in ${directories}; do
      touch $it/resumed
      [ ! -e $it/maven.pid ] || kill -CONT $(cat $it/maven.pid)
    done`)
  }

  get #javaOptions(): string {
    return `${JVM_OPTS} -Djavax.net.ssl.trustStore=${this.#bed.client.directory}/trust.jks`
  }

  get #gradleRepository(): string {
    const credentials = `credentials { username = 'token'; password = '${this.#bed.token}' }`
    return `maven { url = '${RELEASES}'; ${credentials} }`
  }

  #project(files: Readonly<Record<string, string>>): string {
    const directory = join(this.#bed.client.directory, `project${++this.#count}`)
    const server = `<id>aether</id><username>token</username><password>${this.#bed.token}</password>`
    const mirror = `<id>aether</id><mirrorOf>*</mirrorOf><url>${RELEASES}</url>`
    const settings = `<settings><mirrors><mirror>${mirror}</mirror></mirrors><servers><server>${server}</server></servers></settings>`
    const all = { ...files, 'settings.xml': settings, 'file.zip': this.file }
    for (const [name, content] of Object.entries(all)) {
      mkdirSync(join(directory, name, '..'), { recursive: true })
      writeFileSync(join(directory, name), content)
    }
    return directory
  }

  /** Starts Maven, and stops its process at the first line that contains `word`. */
  #startMaven(directory: string, command: readonly string[], word: string) {
    const script = `
      { sh -c 'echo $$ >maven.pid; exec "$@"' sh "$@" 2>&1; echo $? >code; } | while read -r line; do
        echo "$line"
        case $held$line in yes*) ;; *${word}*)
          read -r pid <maven.pid; kill -STOP $pid; held=yes; echo '${HELD}'
        esac
      done
      exit $(cat code)`
    return this.#start(directory, script, [...command, '-B', '-s', 'settings.xml'], 1)
  }

  /** Resolves when the build has printed `HELD` as often as `holds` says. */
  async #start(directory: string, script: string, command: readonly string[], holds: number) {
    const env = { PATH: `${process.env['PATH']}`, MAVEN_OPTS: this.#javaOptions, GRADLE_OPTS }
    const shell = ['sh', '-c', `cd ${directory}; ${script}`, 'sh', ...command]
    const build = this.#bed.client.spawn(shell, { asRoot: true, env })
    let output = ''
    const ended = once(build, 'close').then(([code]) => ({ code, output }))
    const held = new Promise((resolve) => {
      build.stdout.on('data', (text) => {
        output += text
        if (output.split(HELD).length > holds) resolve('held')
      })
    })
    if ((await Promise.race([held, ended])) !== 'held') {
      throw new Error(`the build has exited before it was held:\n${output}`)
    }
    this.#heldDirectories.push(directory)
    return { ended }
  }
}

const GRADLE_HOLD = `println '${HELD}'; while (!file('../resumed').exists()) Thread.sleep(50)`

export async function fetchDeployPlugin(maven: Maven): Promise<void> {
  const project = maven.project({ 'file.zip': 'text' })
  const args = [...deployArguments('warm-up'), `-Durl=file://${project}/deployed`]
  const fetched = await maven.mvn(project, args, PLUGIN_CACHE)
  if (fetched.code !== 0) throw new Error(`the plugin cannot be fetched:\n${fetched.output}`)
}

function deployArguments(name: string): string[] {
  const coordinates = [`-DgroupId=${GROUP}`, `-DartifactId=${name}`, '-Dversion=1']
  return [DEPLOY_FILE, ...coordinates, '-Dfile=file.zip', '-DrepositoryId=aether']
}

function deployedUrlsOf(name: string): string[] {
  return CLASSIFIERS.map((classifier) => urlOf(name, `-${classifier}.zip`))
}

function urlOf(name: string, ending: string): string {
  return `${RELEASES}/${GROUP_PATH}/${name}/1/${name}-1${ending}`
}

function coordinatesOf(name: string): string {
  return `<groupId>${GROUP}</groupId><artifactId>${name}</artifactId><version>1</version>`
}

function pomOf(name: string, body = ''): string {
  const head = `<modelVersion>4.0.0</modelVersion>${coordinatesOf(name)}<packaging>pom</packaging>`
  return `<project>${head}${body}</project>`
}
