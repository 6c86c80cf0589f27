/** Where Gradle may have chosen other libraries than Maven's rules. Its resolution is not rebuilt. */
import { type ModuleRequest, runtimeRequestsOf } from '../../dependencies/gradle-module.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import { fileOfKind, type VersionFile } from '../../read/stored-versions.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { type Gap, joinPlaces, type Placed } from './analysis.ts'
import { isIndexable } from './names.ts'
import type { RuntimeDependency } from './runtime-dependencies.ts'
import type { StoredLibraries } from './stored-libraries.ts'

/** What the module metadata among a version's files asks for. Rejects with `ReadFailure`. */
export async function moduleAmong(
  store: ArtifactStore,
  files: readonly VersionFile[],
): Promise<readonly ModuleRequest[] | 'absent' | 'damaged'> {
  const file = fileOfKind(files, 'module')
  if (file === undefined) return 'absent'
  const bytes = orThrow(await readDescriptor(store, file))
  return (bytes && runtimeRequestsOf(bytes)) ?? 'damaged'
}

/** `requests` are those of the project's own metadata. Rejects with `ReadFailure`. */
export async function gradleDifferences(
  libraries: StoredLibraries,
  requests: readonly ModuleRequest[],
  dependencies: readonly RuntimeDependency[],
): Promise<Gap[]> {
  const chosen = Map.groupBy(dependencies, ({ file }) => artifactDirectoryOf(file))
  const gaps: Gap[] = []
  const compare = (request: ModuleRequest, { places }: Placed<object>) => {
    const ours = chosen.get(artifactDirectoryOf(request)) ?? []
    const text = differenceOf(
      request,
      ours.map(({ file }) => file),
    )
    if (text === undefined) return
    gaps.push({
      text,
      weight: 'unidentified',
      places: joinPlaces(places, ...ours.map((it) => it.places)),
    })
  }
  for (const request of requests) compare(request, {})
  for (const { file, declared, placesBelow: places } of dependencies) {
    for (const gav of declared) compare({ ...gav, kind: 'constraint', isStrict: false }, { places })
    const module = await moduleAmong(libraries.store, await libraries.files(file))
    if (module === 'damaged')
      gaps.push({
        text: `the module metadata of ${formatGav(file)} is damaged or too large`,
        places,
      })
    if (typeof module === 'string') continue
    const inPom = new Set(declared.map(artifactDirectoryOf))
    for (const request of module) {
      // What the POM names too, and is not among the dependencies, was excluded.
      const isKnown = request.kind === 'dependency' && inPom.has(artifactDirectoryOf(request))
      compare(isKnown ? { ...request, kind: 'constraint' } : request, { places })
    }
  }
  return gaps
}

/** Gradle takes the highest version that anything asks for, unless a request is strict. */
function differenceOf(request: ModuleRequest, chosen: readonly Gav[]): string | undefined {
  const { kind, version, isStrict } = request
  const name = formatGav(request)
  if (kind === 'enforced-platform')
    return `Gradle uses ${name} as an enforced platform, so Gradle and Maven may resolve different dependency versions`
  const [ours] = chosen
  if (ours === undefined)
    return kind === 'dependency' ? `Gradle also uses ${name}, which no POM declares` : undefined
  if (version === '' || chosen.some((it) => it.version === version)) return undefined
  const mayDiffer = isStrict || (isIndexable(request) && compareVersions(version, ours.version) > 0)
  return mayDiffer
    ? `Gradle may have resolved a dependency to ${name}, but Maven would resolve version ${ours.version}`
    : undefined
}
