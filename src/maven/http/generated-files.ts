/** The files that the server generates in every repository. They reveal nothing about its content. */
import { hash } from 'node:crypto'
import { CHECK_VERSIONS, checkPom, checkPomPath } from '../../base/build-settings/check-file.ts'
import type { LayoutPath } from '../model/layout.ts'
import { membersOf, type Repository } from '../repositories/repository.ts'

type GeneratedFile = {
  readonly mediaType: string
  readonly needsToken: boolean
  readonly text: (repository: Repository) => string
}

/**
 * Maven 4 requests this list of a repository's groupIds, and never queries the repository for other
 * groupIds, so a stale list would hide artifacts. Aether's response declares the list unsupported
 * (see maven-resolver's PrefixesSource).
 */
const PREFIXES_PATH = '.meta/prefixes.txt'
const NO_PREFIXES = '## repository-prefixes/2.0\n@ unsupported\n'

const FILES = new Map<string, GeneratedFile>([
  [PREFIXES_PATH, { mediaType: 'text/plain', needsToken: false, text: () => NO_PREFIXES }],
  ...CHECK_VERSIONS.map((version): [string, GeneratedFile] => {
    const text = (repository: Repository) => {
      const names = membersOf(repository).map(({ name }) => name)
      return checkPom(version, names)
    }
    const needsToken = version === 'token'
    return [checkPomPath(version), { mediaType: 'application/xml', needsToken, text }]
  }),
])

/** Returns the generated file or its checksum, or undefined for other paths. */
export function generatedFileAt(layout: LayoutPath): GeneratedFile | undefined {
  if (layout.kind !== 'checksum') return FILES.get(layout.path)
  const file = FILES.get(layout.target.path)
  if (file === undefined) return undefined
  const text = (repository: Repository) => hash(layout.algorithm, file.text(repository), 'hex')
  return { ...file, mediaType: 'text/plain', text }
}
