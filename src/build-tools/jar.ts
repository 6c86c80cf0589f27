import type { Entry, ZipFile } from 'yauzl'
import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import { type Failure, fileFailure, refused } from '../client/failure.ts'
import { POM_BYTES_MAX, parsePom } from '../maven/index.ts'
import { openZip } from '../slice/zip.disk.ts'
import { parseProperties } from './properties.ts'

/** A Maven project described in a jar; a jar that bundles others has several. */
export type EmbeddedProject = {
  readonly groupId: string
  readonly artifactId: string
  /** Undefined when the properties have none. */
  readonly version: string | undefined
  /** The bytes of its `pom.xml`, if that is there too. */
  readonly pom: Uint8Array | undefined
}

/** `maven-archiver` writes three short lines. */
const PROPERTIES_BYTES_MAX = 64 * 1_024

/** A jar that bundles a whole application has a few hundred. */
const DESCRIPTORS_MAX = 2_000

const DESCRIPTOR = /^META-INF\/maven\/([^/]+)\/([^/]+)\/pom\.(properties|xml)$/

/**
 * The projects under `META-INF/maven` of a jar, in the order of the archive. Reads nothing else.
 * Projects without properties count only if there are no others, since an archive that bundles
 * libraries may have lost some of theirs.
 */
export async function readEmbeddedProjects(
  path: string,
): Promise<Result<readonly EmbeddedProject[], Failure>> {
  let zip: ZipFile
  try {
    zip = await openZip(path)
  } catch (error) {
    if (error instanceof Error && 'code' in error) return err(fileFailure(path, error))
    return err(refused(`${path} is not a jar: ${errorMessage(error)}`))
  }
  try {
    return await readProjects(zip, path)
  } catch (error) {
    return err(refused(`${path} is damaged: ${errorMessage(error)}`))
  } finally {
    zip.close()
  }
}

/**
 * The first file of a jar whose name is like this; undefined when there is none, or no readable
 * jar.
 */
export async function readFromJar(path: string, name: RegExp): Promise<Uint8Array | undefined> {
  const zip = await openZip(path).catch(() => {})
  if (zip === undefined) return undefined
  try {
    for await (const entry of zip.eachEntry()) {
      if (name.test(entry.fileName)) return await readEntry(zip, entry, POM_BYTES_MAX)
    }
    return undefined
  } catch {
    return undefined
  } finally {
    zip.close()
  }
}

type Descriptor = { groupId: string; artifactId: string; properties?: Entry; xml?: Entry }

async function readProjects(
  zip: ZipFile,
  path: string,
): Promise<Result<readonly EmbeddedProject[], Failure>> {
  const descriptors = new Map<string, Descriptor>()
  for await (const entry of zip.eachEntry()) {
    const [, groupId = '', artifactId = '', kind] = DESCRIPTOR.exec(entry.fileName) ?? []
    if (kind === undefined) continue
    const descriptor = descriptors.get(`${groupId}:${artifactId}`) ?? { groupId, artifactId }
    descriptors.set(`${groupId}:${artifactId}`, {
      ...descriptor,
      [kind]: entry,
    })
    if (descriptors.size > DESCRIPTORS_MAX) {
      return err(refused(`${path} holds more than ${DESCRIPTORS_MAX} Maven projects`))
    }
  }
  const projects: EmbeddedProject[] = []
  const withoutProperties: EmbeddedProject[] = []
  for (const { properties, xml, ...named } of descriptors.values()) {
    if (properties === undefined) {
      const pom = xml && (await readEntry(zip, xml, POM_BYTES_MAX))
      const facts = pom && parsePom(pom)
      if (facts?.ok) withoutProperties.push({ ...named, version: facts.value.version, pom })
      continue
    }
    const values = parseProperties(await readEntry(zip, properties, PROPERTIES_BYTES_MAX))
    const coordinate = (key: string) => values.get(key)?.trim() || undefined
    projects.push({
      groupId: coordinate('groupId') ?? named.groupId,
      artifactId: coordinate('artifactId') ?? named.artifactId,
      version: coordinate('version'),
      pom: xml === undefined ? undefined : await readEntry(zip, xml, POM_BYTES_MAX),
    })
  }
  return ok(projects.length > 0 ? projects : withoutProperties)
}

/** The zip reader refuses entries that unpack to more than they announce. */
async function readEntry(zip: ZipFile, entry: Entry, bytesMax: number): Promise<Buffer> {
  if (entry.uncompressedSize > bytesMax) {
    throw new Error(`${entry.fileName} has ${entry.uncompressedSize} bytes, ${bytesMax} at most`)
  }
  const stream = await zip.openReadStreamPromise(entry)
  const chunks: Buffer[] = []
  for await (const chunk of stream as AsyncIterable<Buffer>) chunks.push(chunk)
  return Buffer.concat(chunks)
}
