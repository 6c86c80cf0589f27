/**
 * Detects where Gradle may have resolved other libraries than Maven would, without reimplementing
 * Gradle's resolution.
 */
import { type ModuleRequest, runtimeRequestsOf } from '../../dependencies/gradle-module.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { fileOfKind, type VersionFile } from '../../read/stored-versions.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { type Gap, joinPlaces, type WithPlaces } from './analysis.ts'
import { isIndexable } from './names.ts'
import type { RuntimeDependency } from './runtime-dependencies.ts'
import type { StoredLibraries } from './stored-libraries.ts'

/**
 * Reads the runtime requests from a version's Gradle module metadata. Rejects with `ReadFailure`.
 */
export async function readModuleRequests(
  store: ArtifactStore,
  files: readonly VersionFile[],
): Promise<readonly ModuleRequest[] | 'absent' | 'damaged'> {
  const file = fileOfKind(files, 'module')
  if (file === undefined) return 'absent'
  const bytes = orThrow(await readDescriptor(store, file))
  if (bytes === undefined) return 'damaged'
  return runtimeRequestsOf(bytes) ?? 'damaged'
}

/**
 * Returns a gap for each possible difference. `requests` come from the project's own module
 * metadata. Rejects with `ReadFailure`.
 */
export async function gradleDifferences(
  libraries: StoredLibraries,
  requests: readonly ModuleRequest[],
  dependencies: readonly RuntimeDependency[],
): Promise<Gap[]> {
  const chosen = Map.groupBy(dependencies, ({ file }) => artifactDirectoryOf(file))
  const gaps: Gap[] = []
  const compare = (request: ModuleRequest, { places }: WithPlaces<object>) => {
    const byMaven = chosen.get(artifactDirectoryOf(request)) ?? []
    const files = byMaven.map(({ file }) => file)
    const text = differenceOf(request, files)
    if (text === undefined) return
    gaps.push({
      text,
      weight: 'unidentified',
      places: joinPlaces(places, ...byMaven.map((it) => it.places)),
    })
  }
  for (const request of requests) compare(request, {})
  for (const { file, declared, placesBelow: places } of dependencies) {
    for (const gav of declared) compare({ ...gav, kind: 'constraint', isStrict: false }, { places })
    const module = await readModuleRequests(libraries.store, await libraries.files(file))
    if (module === 'damaged') {
      const text = `the module metadata of ${formatGav(file)} is damaged or too large`
      gaps.push({ text, places })
    }
    if (module === 'absent' || module === 'damaged') continue
    const declaredInPom = new Set(declared.map(artifactDirectoryOf))
    for (const request of module) {
      // If the POM also declares the dependency, Maven omits it only when it is excluded, so
      // compare only its version.
      const isInPom =
        request.kind === 'dependency' && declaredInPom.has(artifactDirectoryOf(request))
      compare(isInPom ? { ...request, kind: 'constraint' } : request, { places })
    }
  }
  return gaps
}

/**
 * Describes how Gradle's choice may differ from Maven's, if at all. Gradle picks the highest
 * requested version, unless a request is strict.
 */
function differenceOf(request: ModuleRequest, chosen: readonly Gav[]): string | undefined {
  const { kind, version, isStrict } = request
  const name = formatGav(request)
  if (kind === 'enforced-platform') {
    return `Gradle uses ${name} as an enforced platform, so Gradle and Maven may resolve different dependency versions`
  }
  const [byMaven] = chosen
  if (byMaven === undefined) {
    return kind === 'dependency' ? `Gradle also uses ${name}, which no POM declares` : undefined
  }
  if (version === '' || chosen.some((it) => it.version === version)) return undefined
  const mayDiffer =
    isStrict || (isIndexable(request) && compareVersions(version, byMaven.version) > 0)
  return mayDiffer
    ? `Gradle may have resolved a dependency to ${name}, but Maven would resolve version ${byMaven.version}`
    : undefined
}
