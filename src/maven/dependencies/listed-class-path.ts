import { ok, type Result } from '../../base/result.ts'
import { decodeUserText } from '../../base/user-text.ts'
import {
  type Coordinates,
  formatCoordinates,
  formatGa,
  formatGav,
  type Gav,
} from '../model/coordinates.ts'
import { compareVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import { type ClassPath, refuse, type Unresolvable } from './class-path.ts'
import { type Dependency, fileOf } from './dependency.ts'
import { type EffectivePom, EffectivePoms } from './effective-poms.ts'
import { isModuleOf, parseArtifactList } from './lists/list.ts'
import type { Wanted } from './lists/wanted.ts'
import { isValidGav, type PomSource } from './pom-source.ts'

/** A dependency list written by a build, such as `gradle.lockfile`. */
export type DependencyList = { readonly name: string; readonly bytes: Uint8Array }

export type JarSource = PomSource & {
  /** Reports whether the file may exist. Returns false only if no repository has it. */
  has(file: Coordinates): Promise<boolean>
}

/** Limit on entries per list. A class path resolved from a POM has the same limit. */
const ENTRIES_MAX = 2_000

/**
 * Returns the class path from a build's dependency list, in list order and without version
 * mediation. POMs only add what a lock file cannot express: the build's other modules, and
 * classifiers.
 */
export async function listedClassPath(
  project: Gav,
  list: DependencyList,
  source: JarSource,
): Promise<Result<ClassPath, Unresolvable>> {
  const warnings: string[] = []
  const listed = parseEntries(list, project, (line) => warnings.push(`${list.name}: ${line}`))
  if (!listed.ok) return listed
  const poms = new EffectivePoms(source)
  const { modules, differences } = await compareWithPom(project, listed.value, poms)
  const entries = [...modules, ...listed.value]
  const untyped = entries.filter(({ extension }) => extension === undefined)
  const lookedUp = await Promise.all([project, ...untyped].map((gav) => poms.of(gav)))
  const effectivePoms = lookedUp.filter((pom) => pom !== undefined)
  const files = await Promise.all(
    entries.map((entry) => findJars(entry, entries, effectivePoms, source)),
  )
  const jars = new Map(files.flat().map((file) => [formatCoordinates(file), file]))
  return ok({
    jars: [...jars.values()].map((file) => ({ file, neededBy: [list.name] })),
    warnings: [
      ...warnings,
      ...differences.map(
        (difference) => `${list.name} ${difference}. Check whether ${list.name} is out of date.`,
      ),
    ],
  })
}

/** Parses the runtime dependencies in a list, excluding the project itself. */
function parseEntries(
  { name, bytes }: DependencyList,
  project: Gav,
  notice: (line: string) => void,
): Result<readonly Wanted[], Unresolvable> {
  const text = decodeUserText(bytes)
  if (text.trim() === '') {
    return refuse(`${name} is empty: the build wrote no dependencies to this file`)
  }
  const parsed = parseArtifactList(text, { isRuntimeOnly: true, notice })
  if (!parsed.ok) return refuse(`${name}, ${parsed.error.detail}`)
  const entries = parsed.value.filter(
    (entry) => formatGa(entry) !== formatGa(project) && (entry.extension ?? 'jar') === 'jar',
  )
  if (entries.length > ENTRIES_MAX) return refuse(`${name} has more than ${ENTRIES_MAX} entries`)
  const byArtifact = Map.groupBy(entries, (entry) => formatGa(entry) + (entry.classifier ?? ''))
  for (const [artifact, duplicates] of byArtifact) {
    const versions = [...new Set(duplicates.map(({ version }) => version))]
    if (versions.length === 1) continue
    return refuse(
      `${name} lists multiple versions of ${artifact} (${versions.join(' and ')}): list only this project's runtime class path`,
    )
  }
  return ok(entries)
}

/**
 * Compares the list with the project's POM. Returns the build's other modules that the project
 * depends on, which lock files omit. Also describes each direct dependency that is missing from the
 * list, or is listed with an older version than the POM declares.
 */
async function compareWithPom(project: Gav, listed: readonly Wanted[], poms: EffectivePoms) {
  const versions = new Map(listed.map((entry) => [formatGa(entry), entry.version]))
  versions.set(formatGa(project), project.version)
  const modules: Wanted[] = []
  const differences: string[] = []
  const queue = [project]
  for (const owner of queue) {
    for (const dependency of runtimeDependenciesOf(await poms.of(owner))) {
      const { groupId, artifactId, version } = dependency
      const listedVersion = versions.get(formatGa(dependency))
      const isModule = isModuleOf(project, dependency) && isValidGav(dependency)
      if (listedVersion === undefined && isModule && modules.length < ENTRIES_MAX) {
        versions.set(formatGa(dependency), version)
        modules.push({ groupId, artifactId, version })
        queue.push(dependency)
        continue
      }
      if (owner !== project) continue
      if (listedVersion === undefined) {
        differences.push(`is missing ${formatGa(dependency)}, which the POM declares`)
      } else if (isOlder(listedVersion, dependency)) {
        differences.push(
          `has ${formatGa(dependency)}:${listedVersion}, but the POM declares ${version}`,
        )
      }
    }
  }
  return { modules, differences }
}

function isOlder(listedVersion: string, declared: Gav): boolean {
  const isExact = isValidGav(declared) && parseVersionRange(declared.version) === undefined
  return isExact && compareVersions(listedVersion, declared.version) < 0
}

/**
 * Returns the jars for a list entry. An entry without a type may have no main jar: it may be a BOM,
 * have only classified jars, or be a Kotlin Multiplatform library, for which Gradle fetches only
 * the `-jvm` artifact.
 */
async function findJars(
  entry: Wanted,
  listed: readonly Wanted[],
  poms: readonly EffectivePom[],
  source: JarSource,
): Promise<readonly Coordinates[]> {
  const main = fileOf({ ...entry, type: 'jar' })
  if (entry.extension !== undefined || entry.classifier !== undefined) return [main]
  const classified = poms
    .flatMap(runtimeDependenciesOf)
    .filter((dependency) => formatGa(dependency) === formatGa(entry))
    .map((dependency) => fileOf({ ...dependency, version: entry.version }))
    .filter(({ classifier }) => classifier !== undefined && !classifier.includes('${'))
  const packaging = poms.find((pom) => formatGav(pom) === formatGav(entry))?.packaging
  const isMultiplatform = listed.some((other) => formatGa(other) === `${formatGa(entry)}-jvm`)
  const isJarOptional = classified.length > 0 || packaging === 'pom' || isMultiplatform
  const hasMainJar = !isJarOptional || (await source.has(main))
  return hasMainJar ? [main, ...classified] : classified
}

function runtimeDependenciesOf(pom: EffectivePom | undefined): readonly Dependency[] {
  return (pom?.dependencies ?? []).filter(
    (dependency) =>
      ['', 'compile', 'runtime'].includes(dependency.scope) &&
      !dependency.isOptional &&
      fileOf(dependency).extension === 'jar',
  )
}
