/** Derives a site's libraries and sources jars from the names of its recorded files. */
import { artifactPath, type Coordinates, type Gav } from '../model/coordinates.ts'
import { isMainFile } from '../model/file-fact.ts'
import { type ArtifactPath, readLayout } from '../model/layout.ts'
import { parseName } from './site-store.ts'

export type SiteFile = { readonly repository: string; readonly layout: ArtifactPath }

export function librariesAmong(names: readonly string[]): readonly Gav[] {
  return filesAmong(names, 'jar').map(gavOf)
}

/** Returns the files that builds use besides POMs and main jars, such as native libraries. */
export function attachmentsAmong(names: readonly string[]): readonly Coordinates[] {
  return names.flatMap((name) => {
    const layout = readLayout(parseName(name).path)
    if (layout.kind !== 'artifact') return []
    const { classifier = '', extension } = layout.coordinates
    const isUsual = extension === 'jar' && ['', 'sources', 'javadoc'].includes(classifier)
    return isUsual || !isMainFile({ extension }) ? [] : layout.coordinates
  })
}

/** Returns the sources jars of the libraries, except for those that are recorded already. */
export function unrecordedSources(names: readonly string[]) {
  const libraries = [...filesAmong(names, 'jar'), ...filesAmong(names, 'aar')]
  const sources = libraries.map(({ repository, layout }) => {
    const file = { ...layout.coordinates, classifier: 'sources', extension: 'jar' }
    return `${repository}/${artifactPath(file)}`
  })
  const recorded = new Set(names)
  return [...new Set(sources)].filter((name) => !recorded.has(name)).map(parseName)
}

export function filesAmong(names: readonly string[], extension: string): readonly SiteFile[] {
  return names
    .filter((name) => name.endsWith(`.${extension}`))
    .map(parseName)
    .flatMap(({ repository, path }) => {
      const layout = readLayout(path)
      return layout.kind === 'artifact' ? { repository, layout } : []
    })
}

export function gavOf({ layout }: SiteFile): Gav {
  const { groupId, artifactId, version } = layout.coordinates
  return { groupId, artifactId, version }
}
