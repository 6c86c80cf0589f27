/** Explains why a build did not get a file of a version that exists. */
import type { Reason } from '../../api-types/diagnosis.ts'
import { deletionReason } from '../../api-types/diagnosis-text.ts'
import { readLayout } from '../model/layout.ts'
import { type Facts, FILES_MAX } from './facts.ts'

/** The packagings whose main file is not a jar. */
const OTHER_PACKAGINGS = ['war', 'ear', 'aar', 'rar', 'zip']

export function fileReasons({ source, files, deletions, request, packaging }: Facts): Reason[] {
  const wanted = describeFile(request.path)
  const stored = files.flatMap(({ path }) => describeFile(path) ?? [])
  if (wanted === undefined || stored.length === 0 || files.length >= FILES_MAX) return []
  const { artifact, found } = source
  const isPinned = wanted.version !== request.version
  const isWanted = (file: typeof wanted | undefined) =>
    file?.type === wanted.type && (!isPinned || file.version === wanted.version)
  if (stored.some(isWanted)) return []
  const deleted = deletions.filter(({ name }) => isWanted(describeFile(name))).slice(0, 1)
  const withDeletion = (text: string): Reason[] => [
    ...deleted.map(deletionReason),
    { kind: 'missing', text },
  ]
  if (isPinned && !stored.some(({ version }) => version === wanted.version)) {
    return withDeletion(
      `${artifact} has no build ${wanted.version}. Its latest build is ${stored
        .map((it) => it.version)
        .sort()
        .at(-1)}. Depend on the SNAPSHOT or on a release, since a cleanup may remove any build.`,
    )
  }
  const isHosted = found?.url === undefined
  const types = [...new Set(stored.map(({ type }) => type))].join(', ')
  const lack = `${artifact} has no ${isHosted ? '' : 'cached '}file of type ${wanted.type}. ${isHosted ? 'It has' : 'Cached so far'}: ${types}.`
  return withDeletion(`${lack} ${adviseOn(wanted.type, packaging, isHosted)}`.trim())
}

function adviseOn(type: string, packaging: string | undefined, isHosted: boolean): string {
  if (type === 'pom') return 'Gradle and sbt need a POM.'
  if (type !== 'jar') return "Check the dependency's type and classifier."
  if (packaging === 'pom') {
    return 'Its packaging is pom, as for a parent or BOM: give the dependency the type pom, or import it.'
  }
  if (packaging !== undefined && OTHER_PACKAGINGS.includes(packaging)) {
    return `Its packaging is ${packaging}: give the dependency that type.`
  }
  return isHosted && packaging === 'jar'
    ? 'Its POM promises a jar, so its publisher must deploy that.'
    : ''
}

/** Returns a file's version, which for a SNAPSHOT names the build, and its type with its classifier. */
function describeFile(path = '') {
  const layout = readLayout(path)
  if (layout.kind !== 'artifact') return undefined
  const { version, extension, classifier } = layout.coordinates
  return { version, type: classifier ? `${extension} with classifier ${classifier}` : extension }
}
