/** Infers Maven coordinates from the selected files, to prefill the upload form. */

import { POM_BYTES_MAX } from '../../../base/pom-limit.ts'
import { type Gav, parsePom } from '../../../maven/model/index.ts'
import { DESCRIPTOR, listEmbeddedProjects } from '../../../safeguards/upload/embedded-projects.ts'
import {
  chooseProject,
  type EmbeddedProject,
  splitFileName,
} from '../../../safeguards/upload/project-choice.ts'
import { ARCHIVE } from '../../../safeguards/upload/version-checks.ts'
import { parseFileName } from './file-name.ts'
import { zipEntries } from './zip-entries.ts'

/** A selected file, and the Maven projects that its POM or embedded descriptors declare. */
export type DescribedFile = {
  readonly name: string
  readonly isPom: boolean
  readonly projects: readonly EmbeddedProject[]
}

export type Guess = {
  readonly project: Gav
  /** The selected POM, or else the first archive that contains Maven descriptors. */
  readonly source?: DescribedFile
  /** The reason why the coordinates inside the archive may be wrong. */
  readonly doubt?: string | undefined
}

/** Proposes the coordinates of the files' own project, or else the ones in the file name. */
export async function guessProject(files: readonly File[]): Promise<Guess> {
  const described = await Promise.all(files.map(describeFile))
  const source =
    described.find(({ isPom }) => isPom) ?? described.find(({ projects }) => projects.length > 0)
  const { artifactId, version } = parseFileName(source?.name ?? files[0]?.name ?? '')
  const fromFileName = { groupId: '', artifactId, version }
  if (source === undefined) return { project: fromFileName }
  const { stem } = splitFileName(source.name)
  const pom = source.isPom ? source.name : undefined
  const chosen = chooseProject(stem, source.projects, { pom })
  if (!chosen.ok) return { project: fromFileName, source, doubt: chosen.error.message }
  const found = chosen.value ?? fromFileName
  const project = {
    groupId: found.groupId,
    artifactId: found.artifactId,
    version: found.version ?? version,
  }
  // The only descriptor of a shaded jar may be that of a library. A war nests its libraries.
  const needsMatchingName = source.name.endsWith('.jar')
  const strict = chooseProject(stem, source.projects, { pom, needsMatchingName })
  return { project, source, doubt: strict.ok ? undefined : strict.error.message }
}

/** Returns the project in `source` that has the given groupId and artifactId. */
export function matchingProject(
  source: DescribedFile | undefined,
  { groupId, artifactId }: Gav,
): EmbeddedProject | undefined {
  // An id that the POM builds from properties is empty here, and matches any value.
  return source?.projects.find(
    (project) => isEmptyOr(project.groupId, groupId) && isEmptyOr(project.artifactId, artifactId),
  )
}

function isEmptyOr(id: string, expected: string): boolean {
  return id === '' || id === expected
}

async function describeFile(file: File): Promise<DescribedFile> {
  const { name } = file
  if (parseFileName(name).extension !== 'pom') {
    const projects = ARCHIVE.test(name) ? await readEmbeddedProjects(file) : []
    return { name, isPom: false, projects }
  }
  // Read one byte more than the limit, so that `parsePom` rejects an oversized POM.
  const pom = await readBytes(file.slice(0, POM_BYTES_MAX + 1))
  const facts = parsePom(pom)
  if (!facts.ok) throw new Error(`${name} is not a POM: ${facts.error.detail}`)
  const { groupId = '', artifactId = '', version } = facts.value
  return { name, isPom: true, projects: [{ groupId, artifactId, version, pom }] }
}

async function readEmbeddedProjects(jar: File): Promise<readonly EmbeddedProject[]> {
  const entries = await zipEntries(jar, DESCRIPTOR)
  if (entries === undefined)
    throw new Error(`${jar.name} is not a jar: it cannot be read as a ZIP archive.`)
  const files = entries.map(({ name, read }) => ({
    name,
    read: async () => {
      const content = await read()
      if (content === undefined) throw new Error(`${jar.name} is damaged: ${name} cannot be read.`)
      return readBytes(content)
    },
  }))
  const projects = await listEmbeddedProjects(files)
  if (!projects.ok) throw new Error(`${jar.name} ${projects.error}`)
  return projects.value
}

async function readBytes(blob: Blob): Promise<Uint8Array> {
  return new Uint8Array(await blob.arrayBuffer())
}
