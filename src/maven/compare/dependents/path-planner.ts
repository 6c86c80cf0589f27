/**
 * Derives a dependent's class path for chosen versions: today's jars, plus the difference between
 * two resolutions of its POM. A resolution alone would lose what only the build knows.
 */
import { parseFileName } from '../../advisories/contents/names.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { type Coordinates, formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf, compareVersions } from '../../model/version.ts'
import {
  type Choice,
  type Choices,
  type Resolution,
  type Resolutions,
  slotOf,
} from '../resolution/resolutions.ts'
import type { ClassPath, ClassPaths, PathJar } from './class-paths.ts'
import type { Dependent } from './find-dependents.ts'
import { isJarOf } from './owners.ts'

export type PlannedPath = {
  readonly libraries: readonly PathJar[]
  /** The old versions of changed dependencies that a container provides. */
  readonly provided: readonly PathJar[]
  /** Why the class path may differ from this, and how to supply what is missing. */
  readonly unknown: string | undefined
}

type Context = {
  readonly dependent: Dependent
  readonly path: ClassPath
  readonly paths: ClassPaths
  readonly resolutions: Resolutions
  /** The versions that the dependent has of the upgraded libraries. */
  readonly used: Choices
}

type Difference = {
  readonly old: Resolution
  readonly now: Resolution
  readonly unknown: string | undefined
}

export const PUBLISH_DEPENDENCIES =
  'Publish its dependencies in its POM. In Gradle, use "from components.java" and "versionMapping"'

const STORE_POM = 'Deploy what is missing, or build once with the new version through this server'

export function versionOf({ gav, name }: PathJar): string | undefined {
  const version = (gav ?? parseFileName(name))?.version
  return version && baseVersionOf(version)
}

export function findJar<Jar extends PathJar>(
  jars: readonly Jar[],
  wanted: Ids & Pick<PathJar, 'classifier'>,
) {
  return jars.find((jar) => isJarOf(wanted, jar) && jar.classifier === wanted.classifier)
}

/** Its methods reject with `ReadFailure`. */
export class PathPlanner {
  readonly #context: Context

  constructor(context: Context) {
    this.#context = context
  }

  async plan(choices: Choices): Promise<PlannedPath> {
    const { path, resolutions, used } = this.#context
    /** Maps each of today's jars to its successor, and a new jar to itself. */
    const slots = new Map(path.libraries.map((jar) => [jar, jar]))
    // The comparison ignores the libraries' dependency management, which Maven 4 obeys.
    const isSame = !path.isMaven4 && (await resolutions.compare(used, choices)) === 'same'
    const difference = isSame ? undefined : await this.#resolve(choices)
    const provided = difference ? await this.#apply(difference, slots, choices) : []
    const first: PathJar[] = []
    for (const choice of choices.values()) {
      if (choice.role === 'library') first.push(...(await this.#take(choice, slots)))
    }
    return { libraries: [...first, ...slots.values()], provided, unknown: difference?.unknown }
  }

  /** Returns a stored, fetched or local jar. If there is none, it fails to open. */
  jarOf(wanted: Gav & Pick<PathJar, 'classifier'>, choices?: Choices): Promise<PathJar> {
    const { paths, resolutions } = this.#context
    const local = choices?.get(slotOf(wanted))?.local
    return local ? paths.local(wanted, local) : paths.brought(wanted, resolutions.files)
  }

  /** Returns a jar that an upgrade replaces. It may be blocked. */
  oldJarOf(wanted: Gav & Pick<PathJar, 'classifier'>): Promise<PathJar> {
    return this.#context.paths.brought(wanted, this.#context.resolutions.files, 'old')
  }

  /** Removes a library's jars from the slots, and returns them in the chosen version. */
  async #take(choice: Choice, slots: Map<PathJar, PathJar>): Promise<PathJar[]> {
    const { local, version } = choice
    const present = [...slots].filter(([, it]) => isJarOf(choice, it) && !(local && it.classifier))
    for (const [slot] of present) slots.delete(slot)
    if (local) return [await this.#context.paths.local(choice, local)]
    const jars: PathJar[] = []
    for (const [, jar] of present) {
      const isKept = versionOf(jar) === version
      jars.push(isKept ? jar : await this.jarOf({ ...choice, classifier: jar.classifier }))
    }
    return jars.length > 0 ? jars : [await this.jarOf(choice)]
  }

  async #resolve(choices: Choices): Promise<Difference> {
    const { dependent, path, paths, resolutions, used } = this.#context
    const libraries = [...used.values()].filter(({ role }) => role === 'library')
    const { isMaven4 } = path
    let fault: string | undefined
    let omission = 'it has no POM'
    for await (const pom of paths.pomsOf(dependent, path)) {
      const today = await resolutions.project(dependent.gav, pom)
      const upgraded = await resolutions.project(dependent.gav, pom, choices)
      fault = (today?.faults[0] ?? upgraded?.faults[0])?.detail
      if (fault !== undefined || !today || !upgraded) continue
      const old = await resolutions.resolve({ ...today, isMaven4 }, used)
      const resolved = new Set(Array.from(old.jars.values(), formatGa))
      const unexplained = libraries.find((it) => !resolved.has(formatGa(it)))
      const isBare = old.jars.size === 0 && path.libraries.length > 0
      if (unexplained === undefined && !isBare) {
        const now = await resolutions.resolve({ ...upgraded, isMaven4 }, choices)
        fault = faultOnlyIn(now, old) ?? faultOnlyIn(old, now)
        return { old, now, unknown: fault && `${fault}. ${STORE_POM}` }
      }
      const what = unexplained ? formatGa(unexplained) : 'its libraries'
      fault = [...old.faults.values()][0]
      omission = `its POM does not lead to ${what}`
    }
    const old = await resolutions.resolveAlone(libraries, used)
    const now = await resolutions.resolveAlone(libraries, choices)
    if (fault !== undefined) return { old, now, unknown: `${fault}. ${STORE_POM}` }
    const names = await this.#companionsIn(old, now, choices)
    const other = names && `. Or check it with --from-used, together with ${names.join(' ')}`
    return { old, now, unknown: `${omission}. ${PUBLISH_DEPENDENCIES}${other ?? ''}` }
  }

  /** Names the libraries with which an upgrade would need no POM, since nothing else changes. */
  async #companionsIn(old: Resolution, now: Resolution, choices: Choices) {
    const { path, resolutions, used } = this.#context
    // A local jar cannot be combined with stored libraries.
    if ([...choices.values()].some(({ local }) => local)) return undefined
    const before = new Map(used)
    const after = new Map(choices)
    const names: string[] = []
    for (const [slot, file] of now.jars) {
      if (choices.has(formatGa(file)) || old.jars.get(slot)?.version === file.version) continue
      const present = findJar(path.libraries, file)
      const today = present && versionOf(present)
      // Naming a version that the dependent is past would check a downgrade.
      if (today === undefined || compareVersions(today, file.version) >= 0) return undefined
      before.set(formatGa(file), { ...file, role: 'library', version: today })
      after.set(formatGa(file), { ...file, role: 'library' })
      names.push(formatGav(file))
    }
    const isEnough = names.length > 0 && (await resolutions.compare(before, after)) === 'same'
    return isEnough ? names : undefined
  }

  /** An unknown difference only adds jars, in which moved classes are then found. */
  async #apply({ old, now, unknown }: Difference, slots: Map<PathJar, PathJar>, choices: Choices) {
    const { libraries } = this.#context.path
    const provided: PathJar[] = []
    for (const [slot, file] of now.jars) {
      const previous = old.jars.get(slot)
      const role = choices.get(formatGa(file))?.role
      if (role === 'library' || (previous?.version === file.version && role !== 'added')) continue
      const present = findJar(libraries, file)
      if (present !== undefined) {
        const isReplaced = unknown === undefined && follows(present, previous, file)
        if (isReplaced) slots.set(present, await this.jarOf(file, choices))
      } else if (previous === undefined || previous.isProvided || role === 'added') {
        const jar = await this.jarOf(file, choices)
        slots.set(jar, jar)
        if (previous && role !== 'added') provided.push(await this.oldJarOf(previous))
      }
    }
    for (const [slot, file] of unknown === undefined ? old.jars : []) {
      const present = now.jars.has(slot) ? undefined : findJar(libraries, file)
      if (present !== undefined) slots.delete(present)
    }
    return provided
  }
}

/**
 * Reports whether a jar follows the resolution. If it is newer than Maven's choice, the highest
 * version wins, as in Gradle. If it is older, something outside the POM holds it there.
 */
function follows(jar: PathJar, old: Coordinates | undefined, now: Coordinates): boolean {
  const version = versionOf(jar) ?? ''
  const order = old ? compareVersions(version, baseVersionOf(old.version)) : 1
  return order === 0 || (order > 0 && compareVersions(now.version, version) > 0)
}

/** A POM that both resolutions lack does not change their difference. */
function faultOnlyIn({ faults }: Resolution, other: Resolution): string | undefined {
  return [...faults].find(([name]) => name === '' || !other.faults.has(name))?.[1]
}
