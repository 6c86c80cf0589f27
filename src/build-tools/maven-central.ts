import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describeFileError } from '../base/file-error.ts'
import { parseProperties } from '../base/properties.ts'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, refused } from '../client/failure.ts'
import { childOf, itemsOf, parseXml, textOf, tryReadPom, type XmlElement } from '../maven/index.ts'
import { findInstallation, GRADLE, homeOf, MAVEN, type Variables } from './installations.ts'
import { readFromJar } from './jar.ts'
import { SETTINGS_BYTES_MAX } from './maven-settings.ts'
import { isMirrorOf, MAVEN_CENTRAL } from './mirror-of.ts'
import { isSameServer } from './same-server.ts'

const CENTRAL = MAVEN_CENTRAL.id

const ADD_COMMAND = 'aether repo add central --url'
const SPECIFY_URL_ADVICE = `Specify the URL: ${ADD_COMMAND} <Maven repository URL>`

export type FoundCentral = {
  readonly url: string
  /** The settings file, if it replaces Central with a mirror, which may have private artifacts. */
  readonly mirroredIn?: string
}

/**
 * Finds the URL that the local Maven uses for `central`. It can come from a mirror, an active
 * profile, the repositories in Maven 4's settings, Maven 4's property files or the super POM.
 * Entries in `settings.xml` that point to `server` are skipped, because builds may already be
 * configured to use it.
 */
export async function findCentral(
  env: Variables,
  server: string,
): Promise<Result<FoundCentral, Failure>> {
  const mavenDirectory = findMavenHome(env)
  const directories = [
    join(homeOf(env), '.m2'),
    ...(mavenDirectory ? [join(mavenDirectory, 'conf')] : []),
  ]
  const settings = await readSettings(directories)
  if (!settings.ok) return settings
  const properties = await readProperties(directories, env)
  const found = collectAddresses(settings.value)
    .map((address) => ({ ...address, url: interpolate(address.url, properties) }))
    .find(({ url }) => !isSameServer(url, server))
  if (found === undefined) {
    // Companies often replace an installation's settings.xml, which drops Maven 4's entry for
    // central. The property that the entry refers to is still defined.
    const property = properties.get('maven.repo.central')?.trim() ?? ''
    const maven4Url = interpolate(property, properties)
    if (maven4Url && !isSameServer(maven4Url, server)) return ok({ url: maven4Url })
    const override = env['MAVEN_REPO_CENTRAL']
    const usableOverride = override && !isSameServer(override, server) ? override : undefined
    const defaultUrl = mavenDirectory && (await readSuperPomUrl(mavenDirectory, usableOverride))
    if (defaultUrl) return ok({ url: defaultUrl })
    if (maven4Url) {
      return err(refused("Maven's maven.repo.central points to this server", SPECIFY_URL_ADVICE))
    }
    return err(await noMavenFailure(env))
  }
  const { url, file, serverId } = found
  if (url.includes('${')) {
    const message = `the URL for central in ${file} contains an unresolved variable: ${url}`
    return err(refused(message, SPECIFY_URL_ADVICE))
  }
  const loginFlags = serverId && loginFlagsFor(serverId, settings.value)
  if (!loginFlags) return ok(serverId === undefined ? { url } : { url, mirroredIn: file })
  const message = `${url}, configured for central in ${file}, needs a password`
  return err(refused(message, `${ADD_COMMAND} ${url} ${loginFlags}`))
}

/** Returns Maven's installation directory. */
export function findMavenHome(env: Variables): string | undefined {
  return findInstallation(MAVEN, env)
}

type Settings = { readonly file: string; readonly root: XmlElement }

/** A candidate URL for central. A replacement has a `serverId`, which names its `<server>`. */
type Address = { readonly url: string; readonly file: string; readonly serverId?: string }

/**
 * Reads the `settings.xml` files that exist in `directories`. An unreadable file is an error,
 * because it may configure a mandatory mirror.
 */
async function readSettings(
  directories: readonly string[],
): Promise<Result<readonly Settings[], Failure>> {
  const found: Settings[] = []
  const children = ['mirrors', 'servers', 'profiles', 'activeProfiles', 'repositories']
  for (const file of directories.map((directory) => join(directory, 'settings.xml'))) {
    if (!existsSync(file)) continue
    let bytes: Uint8Array
    try {
      bytes = await readFile(file)
    } catch (error) {
      return err(unreadableSettings(file, describeFileError(error)))
    }
    if (bytes.length === 0) continue
    const parsed = parseXml(bytes, { root: 'settings', bytesMax: SETTINGS_BYTES_MAX, children })
    if (!parsed.ok) return err(unreadableSettings(file, parsed.error.detail))
    found.push({ file, root: parsed.value })
  }
  return ok(found)
}

function unreadableSettings(file: string, reason: string): Failure {
  return refused(`${file} cannot be read: ${reason}`, SPECIFY_URL_ADVICE)
}

/** Returns all configured URLs for central, in Maven's order of preference. */
function collectAddresses(settings: readonly Settings[]): readonly Address[] {
  const collect = (select: (root: XmlElement) => readonly XmlElement[]) =>
    settings.flatMap(({ file, root }) =>
      select(root).flatMap((element) => toAddress(element, file) ?? []),
    )
  const mirrors = (matches: (mirrorOf: string) => boolean) =>
    collect((root) =>
      unblockedMirrors(root).filter((mirror) => matches(textOf(mirror, 'mirrorOf') ?? '')),
    )
  return [
    ...mirrors((mirrorOf) => mirrorOf === CENTRAL),
    ...mirrors((mirrorOf) => isMirrorOf(mirrorOf, MAVEN_CENTRAL)),
    // Nexus recommends a profile with the placeholder `http://central`, which a mirror replaces.
    ...collect((root) => activeProfilesOf(root).flatMap(centralRepositories)).filter(
      ({ url }) => URL.parse(url)?.hostname !== CENTRAL,
    ),
    // A <server> called central holds the password for publishing. Downloads do not need it.
    ...collect(centralRepositories).map(({ url, file }) => ({ url, file })),
  ]
}

/** Returns the active profiles in reverse order, because later profiles override earlier ones. */
function activeProfilesOf(root: XmlElement): readonly XmlElement[] {
  const activeIds = itemsOf(root, 'activeProfiles', 'activeProfile').map(({ text }) => text.trim())
  const isActive = (profile: XmlElement) =>
    activeIds.includes(textOf(profile, 'id') ?? 'default') ||
    textOf(childOf(profile, 'activation'), 'activeByDefault') === 'true'
  return itemsOf(root, 'profiles', 'profile').filter(isActive).reverse()
}

/** Converts a `<mirror>` or `<repository>`. Returns undefined if it has no URL. */
function toAddress(element: XmlElement, file: string): Address | undefined {
  const url = textOf(element, 'url')
  if (url === undefined) return undefined
  return { url, file, serverId: textOf(element, 'id') ?? 'default' }
}

function unblockedMirrors(root: XmlElement): readonly XmlElement[] {
  return itemsOf(root, 'mirrors', 'mirror').filter((each) => textOf(each, 'blocked') !== 'true')
}

function centralRepositories(parent: XmlElement | undefined): readonly XmlElement[] {
  const repositories = itemsOf(parent, 'repositories', 'repository')
  return repositories.filter((repository) => textOf(repository, 'id') === CENTRAL)
}

/** Returns the `repo add` flags that match a `<server>`'s credentials, if it has any. */
function loginFlagsFor(id: string, settings: readonly Settings[]): string | undefined {
  const servers = settings.flatMap(({ root }) => itemsOf(root, 'servers', 'server'))
  const server = servers.find((each) => textOf(each, 'id') === id)
  if (textOf(server, 'username') !== undefined) return '--username <name> --password'
  const headers = itemsOf(childOf(server, 'configuration'), 'httpHeaders', 'property')
  const names = headers.flatMap((header) => textOf(header, 'name') ?? [])
  const name = names.find((each) => /^[\w-]*(?:authorization|token|key)$/i.test(each))
  return name && `--header ${name}`
}

/** Maven 4's property files, highest precedence first. `maven.repo.central` holds central's URL. */
const PROPERTY_FILES = ['maven-user.properties', 'maven.properties', 'maven-system.properties']

async function readProperties(
  directories: readonly string[],
  env: Variables,
): Promise<ReadonlyMap<string, string | undefined>> {
  const files = directories.flatMap((each) => PROPERTY_FILES.map((name) => join(each, name)))
  const contents = await Promise.all(files.map((file) => readFile(file).catch(() => undefined)))
  const lowestPrecedenceFirst = contents.filter((bytes) => bytes !== undefined).reverse()
  return new Map([
    ...lowestPrecedenceFirst.flatMap((bytes) => [...parseProperties(bytes)]),
    ...Object.entries(env).map(([name, value]) => [`env.${name}`, value] as const),
  ])
}

/** Limit on interpolation rounds, since properties can refer to each other in a cycle. */
const NESTING_MAX = 10

/** Replaces `${name}` and `${name:-default}`. Unknown properties are left unchanged. */
function interpolate(text: string, properties: ReadonlyMap<string, string | undefined>): string {
  let result = text
  for (let depth = 0; depth < NESTING_MAX; depth++) {
    result = result.replace(
      /\$\{([\w.-]+)(?::-([^{}]*))?\}/g,
      (whole, name: string, fallback?: string) => properties.get(name)?.trim() || fallback || whole,
    )
  }
  return result
}

/**
 * Builds the error for a machine without Maven. Gradle's URL is only suggested, because init
 * scripts may override it, and those cannot be evaluated here.
 */
async function noMavenFailure(env: Variables): Promise<Failure> {
  const message = 'cannot determine the URL of Maven Central: no Maven installation was found'
  const gradle = findInstallation(GRADLE, env)
  const url = gradle && (await readGradleUrl(join(gradle, 'lib')))
  if (url) return refused(message, `To use the same URL as Gradle: ${ADD_COMMAND} ${url}`)
  const script = 'println(repositories.mavenCentral().url)'
  return refused(
    message,
    `${SPECIFY_URL_ADVICE}. To print Gradle's URL for Maven Central, add ${script} to a Gradle build file.`,
  )
}

async function readGradleUrl(lib: string): Promise<string | undefined> {
  const classFile = /^org\/gradle\/api\/artifacts\/ArtifactRepositoryContainer\.class$/
  for (const jar of await findFiles(lib, /^gradle-core-.*\.jar$/)) {
    const url = await readUrlConstant(jar, classFile)
    if (url !== undefined) return url
  }
  return undefined
}

/** Extracts the constant for Central's URL, which a class file contains as plain text. */
async function readUrlConstant(jar: string, classFile: RegExp): Promise<string | undefined> {
  const text = Buffer.from((await readFromJar(jar, classFile)) ?? []).toString('latin1')
  return /https?:\/\/[\w.:-]+\/maven2\b/.exec(text)?.[0]
}

/** In Maven 3.10, the super POM has a variable, whose value is `override` or a constant. */
async function readSuperPomUrl(home: string, override?: string): Promise<string | undefined> {
  const lib = join(home, 'lib')
  for (const jar of await findFiles(lib, /^maven-(?:model-builder|.*impl)\b.*\.jar$/)) {
    const pom = await readFromJar(jar, /^org\/apache\/maven\/model\/pom-4[\d.]*\.xml$/)
    const [central] = centralRepositories(tryReadPom(pom, ['repositories']))
    const url = textOf(central, 'url')
    if (url?.includes('${')) return override ?? readUrlConstant(jar, /\/ModelInterpolator\.class$/)
    if (url !== undefined) return url
  }
  return undefined
}

async function findFiles(directory: string, name: RegExp): Promise<readonly string[]> {
  const files = await readdir(directory).catch(() => [])
  return files.filter((file) => name.test(file)).map((file) => join(directory, file))
}
