import { ok, type Result } from '../../base/result.ts'
import { decodeUserText } from '../../base/user-text.ts'
import { type Coordinates, formatCoordinates, formatGav, type Gav } from '../model/coordinates.ts'
import { compareVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import { type ClassPath, refuse, type Unresolvable } from './class-path.ts'
import { type Dependency, fileOf } from './dependency.ts'
import { type EffectivePom, EffectivePoms } from './effective-poms.ts'
import { isModuleOf, parseArtifactList } from './lists/list.ts'
import type { Wanted } from './lists/wanted.ts'
import { isValidGav, type PomSource } from './pom-source.ts'

/** A file that a build has written, such as `gradle.lockfile`. */
export type DependencyList = { readonly name: string; readonly bytes: Uint8Array }

export type JarSource = PomSource & {
  /** False only when no repository has the file. */
  has(file: Coordinates): Promise<boolean>
}

/** A class path from a POM has the same limit. */
const ENTRIES_MAX = 2_000

/**
 * The class path that a build has listed, in the order of the list. No version is chosen here.
 * POMs only add what a lock file cannot say: the other modules of the build, and classifiers.
 */
export async function listedClassPath(
  project: Gav,
  list: DependencyList,
  source: JarSource,
): Promise<Result<ClassPath, Unresolvable>> {
  const warnings: string[] = []
  const listed = entriesOf(list, project, (line) => warnings.push(`${list.name}: ${line}`))
  if (!listed.ok) return listed
  const poms = new EffectivePoms(source)
  const { modules, differences } = await compareWithPom(project, listed.value, poms)
  const entries = [...modules, ...listed.value]
  const bare = entries.filter(({ extension }) => extension === undefined)
  const described = await Promise.all([project, ...bare].map((gav) => poms.of(gav)))
  const known = described.filter((pom) => pom !== undefined)
  const files = await Promise.all(entries.map((entry) => filesOf(entry, entries, known, source)))
  const jars = new Map(files.flat().map((file) => [formatCoordinates(file), file]))
  return ok({
    jars: [...jars.values()].map((file) => ({ file, neededBy: [list.name] })),
    warnings: [
      ...warnings,
      ...differences.map((it) => `${list.name} ${it}. Check whether ${list.name} is out of date.`),
    ],
  })
}

/** The runtime dependencies in a list, without the project itself. */
function entriesOf(
  { name, bytes }: DependencyList,
  project: Gav,
  notice: (line: string) => void,
): Result<readonly Wanted[], Unresolvable> {
  const text = decodeUserText(bytes)
  if (text.trim() === '')
    return refuse(`${name} is empty: the build wrote no dependencies to this file`)
  const parsed = parseArtifactList(text, { isRuntimeOnly: true, notice })
  if (!parsed.ok) return refuse(`${name}, ${parsed.error.detail}`)
  const entries = parsed.value.filter(
    (it) => nameOf(it) !== nameOf(project) && (it.extension ?? 'jar') === 'jar',
  )
  if (entries.length > ENTRIES_MAX) return refuse(`${name} has more than ${ENTRIES_MAX} entries`)
  for (const [artifact, same] of Map.groupBy(entries, (it) => nameOf(it) + (it.classifier ?? ''))) {
    const versions = [...new Set(same.map(({ version }) => version))]
    if (versions.length === 1) continue
    return refuse(
      `${name} lists multiple versions of ${artifact} (${versions.join(' and ')}): list only this project's runtime class path`,
    )
  }
  return ok(entries)
}

/** What the project's POM declares and the list lacks. Lock files name no modules of the build. */
async function compareWithPom(project: Gav, listed: readonly Wanted[], poms: EffectivePoms) {
  const versions = new Map(listed.map((it) => [nameOf(it), it.version]))
  versions.set(nameOf(project), project.version)
  const modules: Wanted[] = []
  const differences: string[] = []
  const unread = [project]
  for (const owner of unread) {
    for (const dependency of runtimeOf(await poms.of(owner))) {
      const { groupId, artifactId, version } = dependency
      const taken = versions.get(nameOf(dependency))
      const isModule = isModuleOf(project, dependency) && isValidGav(dependency)
      if (taken === undefined && isModule && modules.length < ENTRIES_MAX) {
        versions.set(nameOf(dependency), version)
        modules.push({ groupId, artifactId, version })
        unread.push(dependency)
      } else if (owner === project && taken === undefined) {
        differences.push(`is missing ${nameOf(dependency)}, which the POM declares`)
      } else if (owner === project && taken !== undefined && isBelow(taken, dependency)) {
        differences.push(`has ${nameOf(dependency)}:${taken}, but the POM declares ${version}`)
      }
    }
  }
  return { modules, differences }
}

function isBelow(taken: string, declared: Gav): boolean {
  const isExact = isValidGav(declared) && parseVersionRange(declared.version) === undefined
  return isExact && compareVersions(taken, declared.version) < 0
}

/**
 * An entry without a type may have no jar: a BOM, one that stands for jars with classifiers, or a
 * Kotlin Multiplatform library, of which Gradle fetches only the `-jvm` artifact.
 */
async function filesOf(
  entry: Wanted,
  listed: readonly Wanted[],
  poms: readonly EffectivePom[],
  source: JarSource,
): Promise<readonly Coordinates[]> {
  const main = fileOf({ ...entry, type: 'jar' })
  if (entry.extension !== undefined || entry.classifier !== undefined) return [main]
  const classified = poms
    .flatMap(runtimeOf)
    .filter((it) => nameOf(it) === nameOf(entry))
    .map((it) => fileOf({ ...it, version: entry.version }))
    .filter(({ classifier }) => classifier !== undefined && !classifier.includes('${'))
  const packaging = poms.find((pom) => formatGav(pom) === formatGav(entry))?.packaging
  const isMultiplatform = listed.some((it) => nameOf(it) === `${nameOf(entry)}-jvm`)
  const mayLackJar = classified.length > 0 || packaging === 'pom' || isMultiplatform
  return mayLackJar && !(await source.has(main)) ? classified : [main, ...classified]
}

function runtimeOf(pom: EffectivePom | undefined): readonly Dependency[] {
  return (pom?.dependencies ?? []).filter(
    (it) =>
      ['', 'compile', 'runtime'].includes(it.scope) &&
      !it.isOptional &&
      fileOf(it).extension === 'jar',
  )
}

function nameOf({ groupId, artifactId }: Gav): string {
  return `${groupId}:${artifactId}`
}
