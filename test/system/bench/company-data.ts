/** A company: a build of many modules under Spring Boot's parent, and a service with many versions. */
import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Project, pomOf, profilesOf } from '../../maven/dependencies/poms.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { type Contender, store } from './server.ts'

/** The usual size. */
export const MODULES = 50
export const VERSIONS = 500

export const BOOT = '3.3.5'

const BOOT_PARENT = `org.springframework.boot:spring-boot-starter-parent:${BOOT}`
const WEB = 'org.springframework.boot:spring-boot-starter-web'
const ROOT = 'com.acme:root:1.0'

export const range = (count: number) => Array.from({ length: count }, (_, index) => index)

/** Manages the company's modules, as the root of a build usually does. */
function rootOf(modules: number): Project {
  const managed = range(modules).map((index) => `com.acme:module-${index}:\${project.version}`)
  return { parent: BOOT_PARENT, packaging: 'pom', managed }
}

export const WITH_PARENT: Project = { parent: ROOT, dependencies: [WEB] }
export const WITHOUT_PARENT: Project = { dependencies: [`${WEB}:${BOOT}`] }

export function deployRoot(server: Contender, size: number): Promise<void> {
  return deploy(server, ROOT, rootOf(MODULES * size))
}

/** Uploads a version as Maven does, one file after the other. */
export async function deploy(server: Contender, name: string, project: Project): Promise<void> {
  const [groupId, artifactId, version] = name.split(':')
  const ids = `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
  const versions = `<versioning><versions><version>${version}</version></versions></versioning>`
  const metadata = [
    `${directoryOf(name)}/maven-metadata.xml`,
    `<metadata>${ids}${versions}</metadata>`,
  ]
  for (const [path, body] of [...(await filesOf(name, project)), metadata]) {
    await store(server, path, Buffer.from(body))
    for (const sum of ['sha1', 'md5']) {
      await store(server, `${path}.${sum}`, Buffer.from(hash(sum, body)))
    }
  }
}

/** Uploads only a POM with the parent, and a jar, which is quicker. */
export async function upload(server: Contender, name: string): Promise<void> {
  for (const [path, body] of await filesOf(name, { parent: ROOT }))
    await store(server, path, Buffer.from(body))
}

async function filesOf(name: string, project: Project) {
  const [, artifactId, version] = name.split(':')
  const stem = `${directoryOf(name)}/${version}/${artifactId}-${version}`
  const pom = [`${stem}.pom`, pomOf(name, project)]
  if (project.packaging === 'pom') return [pom]
  return [pom, [`${stem}.jar`, await jarOf([`Implementation-Title: ${name}`], [])]]
}

function directoryOf(name: string): string {
  const [groupId, artifactId, version] = name.split(':')
  const repository = version.endsWith('SNAPSHOT') ? 'snapshots' : 'releases'
  return `/repository/${repository}/${groupId.replaceAll('.', '/')}/${artifactId}`
}

/** Writes the build's POMs. Its root also has eight profiles, and three libraries for each module. */
export function writeProject(directory: string, modules: number): void {
  const root = rootOf(modules)
  const libraries = range(3 * modules).map((index) => `org.other:library-${index}:1.${index}`)
  const names = range(modules).map((index) => `module-${index}`)
  const profiles = profilesOf(...range(8).map((index) => ['', { properties: { stage: index } }]))
  const xml = `<modules>${names.map((name) => `<module>${name}</module>`).join('')}</modules>${profiles}`
  const write = (folder: string, pom: string) => {
    mkdirSync(join(directory, folder), { recursive: true })
    writeFileSync(join(directory, folder, 'pom.xml'), pom)
  }
  write('', pomOf(ROOT, { ...root, managed: [...root.managed, ...libraries], xml }))
  for (const [index, name] of names.entries()) {
    const project = { parent: ROOT, dependencies: [WEB, `org.other:library-${index}`] }
    write(name, pomOf(`com.acme:${name}:1.0`, project).replace('<relativePath/>', ''))
  }
}
