/** Derives a site's libraries, BOMs and sources jars from the names of its recorded files. */
import type { Pace } from '../../base/pace.ts'
import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { ok, type Result } from '../../base/result.ts'
import type { AdminCall } from '../../slice/index.ts'
import { hasBomName } from '../dependencies/closure/boms.ts'
import { type DeclaredPom, parseDeclaredPom } from '../dependencies/declared-pom.ts'
import { artifactPath, type Coordinates, formatGav, type Gav } from '../model/coordinates.ts'
import { isMainFile } from '../model/file-fact.ts'
import { type ArtifactPath, readLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import { PERMANENT_ERRORS } from './site-inventory.ts'
import { parseName } from './site-store.ts'

export type SiteContentsParts = {
  readonly repositories: Repositories
  readonly reader: Reader
  readonly store: ArtifactStore
  readonly pace: Pace
}

export type Task = Pick<AdminCall, 'progress' | 'signal'>

type SiteFile = { readonly repository: string; readonly layout: ArtifactPath }

type SitePom = Pick<DeclaredPom, 'packaging' | 'parent'> & {
  readonly gav: Gav
  readonly isHosted: boolean
}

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

/**
 * Returns the POMs that may manage the versions of the site's projects. The parents of third-party
 * libraries do not, and would add hundreds of old versions to a closure.
 */
export async function bomsAmong(
  parts: SiteContentsParts,
  names: readonly string[],
  { progress, signal }: Task,
): Promise<Result<readonly Gav[], Refusal>> {
  const files = filesAmong(names, 'pom')
  const poms = new Map<string, SitePom>()
  for (const [done, file] of files.entries()) {
    signal.throwIfAborted()
    progress({ message: "Reading the site's POMs", done, total: files.length })
    await parts.pace.pause()
    const pom = await readPom(parts, file)
    if (!pom.ok && !PERMANENT_ERRORS.has(pom.error.kind)) return pom
    if (pom.ok && pom.value) poms.set(formatGav(pom.value.gav), pom.value)
  }
  const all = [...poms.values()]
  const librariesAndParents = new Set(all.filter(({ packaging }) => packaging !== 'pom'))
  for (const { parent } of librariesAndParents) {
    const found = parent && poms.get(formatGav(parent))
    if (found) librariesAndParents.add(found)
  }
  const isBom = (pom: SitePom) =>
    pom.packaging === 'pom' &&
    (pom.isHosted || hasBomName(pom.gav) || !librariesAndParents.has(pom))
  return ok(all.filter(isBom).map(({ gav }) => gav))
}

async function readPom(
  { repositories, reader, store }: SiteContentsParts,
  file: SiteFile,
): Promise<Result<SitePom | undefined, Refusal>> {
  const repository = repositories.find(file.repository)
  if (!repository.ok) return repository
  const found = await reader.file(repository.value, file.layout)
  if (!found.ok) return found
  const { sizeBytes, origin } = found.value.stored.record
  if (sizeBytes > POM_BYTES_MAX) return ok(undefined)
  const source = await reader.source(found.value)
  if (!source.ok) return source
  const bytes = await readContent(store.blobs, source.value)
  if (!bytes.ok) return bytes
  const pom = parseDeclaredPom(bytes.value)
  if (!pom.ok) return ok(undefined)
  const { packaging, parent } = pom.value
  return ok({ gav: gavOf(file), packaging, parent, isHosted: origin === undefined })
}

function filesAmong(names: readonly string[], extension: string): readonly SiteFile[] {
  return names
    .filter((name) => name.endsWith(`.${extension}`))
    .map(parseName)
    .flatMap(({ repository, path }) => {
      const layout = readLayout(path)
      return layout.kind === 'artifact' ? { repository, layout } : []
    })
}

function gavOf({ layout }: SiteFile): Gav {
  const { groupId, artifactId, version } = layout.coordinates
  return { groupId, artifactId, version }
}
