import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { parseProperties } from '../../base/properties.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { formatGa, parsePom } from '../../maven/model/index.ts'
import type { EmbeddedProject } from './project-choice.ts'

/** An archive entry. `read` rejects if the entry is damaged or too large. */
export type ArchivedFile = {
  readonly name: string
  readonly read: (bytesMax: number) => Promise<Uint8Array>
}

export const DESCRIPTOR = /^META-INF\/maven\/([^/]+)\/([^/]+)\/pom\.(properties|xml)$/

/** Maximum size of `pom.properties`. `maven-archiver` writes three short lines. */
const PROPERTIES_BYTES_MAX = 64 * 1_024

/** Maximum projects per archive. A fat jar with a whole application has a few hundred. */
const DESCRIPTORS_MAX = 2_000

type Descriptor = {
  groupId: string
  artifactId: string
  properties?: ArchivedFile
  xml?: ArchivedFile
}

/**
 * Reads the projects under `META-INF/maven`, in archive order. Projects without `pom.properties`
 * are returned only if there are no others, because bundled libraries may have lost that file. An
 * error is a phrase to append to the archive's name.
 */
export async function listEmbeddedProjects(
  files: AsyncIterable<ArchivedFile> | Iterable<ArchivedFile>,
): Promise<Result<readonly EmbeddedProject[], string>> {
  const descriptors = new Map<string, Descriptor>()
  for await (const file of files) {
    const [, groupId = '', artifactId = '', kind] = DESCRIPTOR.exec(file.name) ?? []
    if (kind === undefined) continue
    const key = formatGa({ groupId, artifactId })
    descriptors.set(key, { groupId, artifactId, ...descriptors.get(key), [kind]: file })
    if (descriptors.size > DESCRIPTORS_MAX) {
      return err(`contains more than ${DESCRIPTORS_MAX} Maven projects`)
    }
  }
  const projects: EmbeddedProject[] = []
  const withoutProperties: EmbeddedProject[] = []
  for (const { properties, xml, ...fromPath } of descriptors.values()) {
    const pom = await xml?.read(POM_BYTES_MAX)
    if (properties === undefined) {
      const facts = pom && parsePom(pom)
      if (facts?.ok) withoutProperties.push({ ...fromPath, version: facts.value.version, pom })
      continue
    }
    const values = parseProperties(await properties.read(PROPERTIES_BYTES_MAX))
    const coordinate = (key: string) => values.get(key)?.trim() || undefined
    projects.push({
      groupId: coordinate('groupId') ?? fromPath.groupId,
      artifactId: coordinate('artifactId') ?? fromPath.artifactId,
      version: coordinate('version'),
      pom,
    })
  }
  return ok(projects.length > 0 ? projects : withoutProperties)
}
