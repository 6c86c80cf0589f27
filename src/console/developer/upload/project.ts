/** Finds out which version of which artifact some files are, to fill in the form. */
import { readFileName } from './file-name.ts'
import { zipEntries } from './zip-entries.ts'

export type Project = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

export type Guess = {
  readonly project: Project
  /** The POM that Maven has packed into the jar, if it says the same. */
  readonly embeddedPom?: Blob | undefined
}

/** From a POM among the files, else from the first jar that knows, else from a name. */
export async function guessProject(files: readonly File[]): Promise<Guess> {
  const pom = files.find(({ name }) => readFileName(name).extension === 'pom')
  const project = pom && (await projectOfPom(pom))
  if (project) return { project }
  for (const file of files) {
    const guess = await guessFromJar(file)
    if (guess !== undefined) return guess
  }
  const { artifactId, version } = readFileName(files[0]?.name ?? '')
  return { project: { groupId: '', artifactId, version } }
}

export function isSameProject(a: Project, b: Project | undefined): boolean {
  return a.groupId === b?.groupId && a.artifactId === b.artifactId && a.version === b.version
}

async function guessFromJar(jar: File): Promise<Guess | undefined> {
  const entries = await zipEntries(jar, /^META-INF\/maven\/[^/]+\/[^/]+\/pom\.(?:properties|xml)$/)
  const candidates = entries.filter(({ name }) => name.endsWith('.properties'))
  // A shaded jar has the files of its dependencies too.
  const { artifactId: named } = readFileName(jar.name)
  const own =
    candidates.length === 1
      ? candidates[0]
      : candidates.find(({ name }) => name.split('/')[3] === named)
  const text = await (await own?.read())?.text()
  if (own === undefined || text === undefined) return undefined
  const project = projectFrom((key) => new RegExp(`^${key}\\s*=(.*)`, 'm').exec(text)?.[1])
  const pomName = own.name.replace(/properties$/, 'xml')
  const pom = await entries.find(({ name }) => name === pomName)?.read()
  const isUsable = pom !== undefined && isSameProject(project, await projectOfPom(pom))
  return { project, embeddedPom: isUsable ? pom : undefined }
}

/** Far more than any POM has; a larger file is something else with a wrong name. */
const POM_BYTES_MAX = 4 * 1_024 ** 2

async function projectOfPom(pom: Blob): Promise<Project | undefined> {
  if (pom.size > POM_BYTES_MAX) return undefined
  const bytes = new Uint8Array(await pom.arrayBuffer())
  // Coordinates are ASCII, which all other encodings of POMs agree on.
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8'
  const xml = parseXml(new TextDecoder(encoding).decode(bytes).trim())
  const textAt = (selector: string) => xml.querySelector(selector)?.textContent
  const project = projectFrom(
    (key) => textAt(`:root > ${key}`) ?? textAt(`:root > parent > ${key}`),
  )
  return project.artifactId === '' ? undefined : project
}

/** A value with a placeholder, such as a revision that the build sets, is left to the user. */
function projectFrom(find: (key: keyof Project) => string | undefined): Project {
  const known = (key: keyof Project) =>
    find(key)
      ?.trim()
      .replace(/^.*\$\{.*$/s, '') ?? ''
  return { groupId: known('groupId'), artifactId: known('artifactId'), version: known('version') }
}

type Policy = { createHTML(text: string): string }
type TrustedTypes = { createPolicy(name: string, rules: Policy): Policy }

/** The security policy wants text vouched for, though a parsed document is never shown or run. */
const AS_IT_IS: Policy = { createHTML: (text) => text }
const XML_POLICY =
  (window as { trustedTypes?: TrustedTypes }).trustedTypes?.createPolicy('xml', AS_IT_IS) ??
  AS_IT_IS

function parseXml(text: string): Document {
  return new DOMParser().parseFromString(XML_POLICY.createHTML(text), 'application/xml')
}
