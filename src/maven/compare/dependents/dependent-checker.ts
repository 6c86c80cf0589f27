/** Checks dependents one by one, and shares what was read among them. */

import type { Advice } from '../../../api-types/compare.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { formatGa, parseGav } from '../../model/coordinates.ts'
import { organisationOf } from '../../model/organisation.ts'
import { compareVersions } from '../../model/version.ts'
import { orRefusal } from '../../store/read-failure.ts'
import type { Pause } from '../classes/steps.ts'
import type { Ignored } from '../ignored.ts'
import { PathLinker } from '../linking/path-linker.ts'
import { LibraryFiles } from '../resolution/library-files.ts'
import { type Choice, resolutionsByOrganisation } from '../resolution/resolutions.ts'
import type { Side } from '../side.ts'
import { fail, type VisibleFiles } from '../visible-files.ts'
import { findAdvice } from './advice.ts'
import { type ClassPath, ClassPaths, fileNameOf, STORE_JAR } from './class-paths.ts'
import { type Dependent, isCertain, usedVersion } from './find-dependents.ts'
import { JarIndexes, type ReadJar } from './jar-indexes.ts'
import type { Observation } from './observations.ts'
import { HIDDEN } from './only.ts'
import { isJarOf, Owners } from './owners.ts'
import { findJar, PathPlanner, versionOf } from './path-planner.ts'
import { type Trial, tryUpgrade } from './upgrade-trial.ts'

/** A library, parent or BOM that is upgraded. */
export type Target = Ids & {
  readonly role: 'library' | 'pom'
  readonly from: Side
  readonly to: Side
}

/** A dependent, as it was found for one of the targets. */
export type TargetUser = Dependent & { readonly target: Target }

export type CheckerOptions = {
  readonly files: VisibleFiles
  readonly pause: Pause
  readonly ignored: Ignored
  readonly targets: readonly Target[]
  /** The other jars of a local release, by `g:a`. Each has a comparison of its own. */
  readonly siblings: ReadonlyMap<string, Side>
  readonly isFromUsed: boolean
  /** Set if nothing has changed that a dependent could notice. */
  readonly isHarmless: boolean
}

export type Checked = {
  readonly observations: readonly Observation[]
  readonly advice?: Advice | undefined
}

/** Libraries may share a few class names, as all bindings of SLF4J do. */
const NAMESAKE_SHARE_MAX = 0.1

const RELOCATED =
  'Its copy of the library is relocated to other packages. To find out, build it with the new version.'

export class DependentChecker {
  readonly #options: CheckerOptions
  readonly #paths: ClassPaths
  readonly #indexes: JarIndexes
  readonly #linker: PathLinker
  readonly #resolutionsFor = resolutionsByOrganisation((organisation) => {
    const { files, pause, targets, siblings } = this.#options
    const own = targets.filter(({ to }) => to.origin !== 'proxied')
    const internal = [...own, ...Array.from(siblings.keys(), parseGav)].map((it) =>
      organisationOf(it.groupId),
    )
    return new LibraryFiles(files, pause, (it) => it === organisation || internal.includes(it))
  })

  constructor(options: CheckerOptions) {
    this.#options = options
    this.#paths = new ClassPaths(options.files.everywhere(), options.pause)
    this.#indexes = new JarIndexes(this.#paths, options.pause)
    this.#linker = new PathLinker(options.pause)
  }

  /** Returns undefined if it turns out to use none of the targets. Rejects with `ReadFailure`. */
  async check(
    dependent: Dependent,
    candidates: readonly TargetUser[],
  ): Promise<Checked | undefined> {
    const { pause, ignored, isFromUsed, isHarmless } = this.#options
    await pause()
    const paths = this.#paths
    const indexes = this.#indexes
    const roots = await paths.rootsOf(dependent)
    if (roots.length === 0) return undefined
    if (isHarmless) return isCertain(dependent) ? { observations: [] } : undefined

    const path = await paths.of(dependent, roots)
    const today = await indexes.readAll(path.libraries)
    const own: ReadJar[] = []
    for (const jar of path.own) own.push({ ...jar, index: await indexes.indexArchive(jar.archive) })
    const resolutions = this.#resolutionsFor(organisationOf(dependent.gav.groupId))
    const users: TargetUser[] = []
    for (const it of candidates) {
      const isUser =
        isCertain(it) || (await this.#hasCopy(it.target, own, today.jars, resolutions.files))
      if (isUser) users.push(it)
    }
    if (users.length === 0) return undefined

    const { used, from, to, named } = this.#choicesFor(users, path)
    const planner = new PathPlanner({ dependent, path, paths, resolutions, used })
    const trial: Trial = {
      gav: dependent.gav,
      pause,
      indexes,
      linker: this.#linker,
      planner,
      resolutions,
      owners: new Owners(dependent.gav, own, today),
      own,
      today,
      from,
      before: await planner.plan(from),
      named,
      isFromUsed,
    }
    const outcome = await tryUpgrade(trial, to)
    let problem = path.hasHiddenLibraries ? HIDDEN : undefined
    for (const user of users) {
      const jar = findJar(outcome.before, user.target)
      if (jar && (await this.#isRelocated(user, jar, path, own))) problem ??= RELOCATED
    }
    const { observations } = outcome
    if (problem !== undefined) {
      return {
        observations: [{ kind: 'unchecked', owner: { kind: 'own' }, problem }, ...observations],
      }
    }
    const { advisories } = this.#options.files.parts
    const advice = await orRefusal(findAdvice({ ...trial, ignored, advisories }, to, outcome))
    return { observations, advice: advice.ok ? advice.value : undefined }
  }

  /** Returns the versions that the dependent has today, before the upgrade and after it. */
  #choicesFor(users: readonly TargetUser[], { libraries }: ClassPath) {
    const { isFromUsed, targets, siblings } = this.#options
    const used = new Map<string, Choice>()
    const from = new Map<string, Choice>()
    const to = new Map<string, Choice>()
    for (const user of users) {
      const { target } = user
      const { groupId, artifactId, role } = target
      const isReliable = isCertain(user) || libraries.some((it) => isJarOf(target, it))
      const version = isReliable ? usedVersion(user) : undefined
      const stored = target.from.origin === 'local' ? target.to : target.from
      const today = { groupId, artifactId, role, version: version ?? stored.version ?? '' }
      const old =
        isFromUsed && version
          ? today
          : withSide({ ...today, version: stored.version ?? '' }, target.from)
      used.set(formatGa(target), today)
      from.set(formatGa(target), old)
      to.set(formatGa(target), withSide(old, target.to))
    }
    const named = new Map(to)
    for (const { groupId, artifactId, role, to: side } of targets) {
      const spare: Choice = { groupId, artifactId, role: 'spare', version: side.label }
      const isAbsent = role === 'library' && !to.has(formatGa(spare)) && !findJar(libraries, spare)
      if (isAbsent) to.set(formatGa(spare), spare)
    }
    for (const [name, local] of siblings) {
      const gav = parseGav(name)
      const jar = findJar(libraries, gav)
      const version = (jar && versionOf(jar)) ?? ''
      if (jar && local.version && compareVersions(version, local.version) > 0) continue
      const today: Choice = { ...gav, version, role: jar ? 'library' : 'spare' }
      used.set(name, today)
      from.set(name, today)
      to.set(name, { ...today, local })
    }
    return { used, from, to, named }
  }

  /** Reports whether any of the jars has a copy of the target. */
  async #hasCopy(
    target: Target,
    own: readonly ReadJar[],
    libraries: readonly ReadJar[],
    files: LibraryFiles,
  ): Promise<boolean> {
    if (target.role === 'pom') return false
    const { from } = target
    const gav = { ...target, version: from.version ?? '' }
    const jar = await (from.origin === 'local'
      ? this.#paths.local(gav, from)
      : this.#paths.brought(gav, files, 'old'))
    const [read] = (await this.#indexes.readAll([jar])).jars
    const { classes } =
      read?.index ??
      fail('not-found', `It may have a copy of ${jar.name}, whose jar cannot be read. ${STORE_JAR}`)
    const countIn = ({ index }: ReadJar) => classes.filter((it) => index.byName.has(it.hash)).length
    return (
      own.some(countIn) || libraries.some((it) => countIn(it) > classes.length * NAMESAKE_SHARE_MAX)
    )
  }

  async #isRelocated(
    { uses }: Dependent,
    library: ReadJar,
    path: ClassPath,
    own: readonly ReadJar[],
  ) {
    const { classes } = library.index
    const isMentioned = own.some(({ index }) =>
      classes.some(({ hash }) => index.byMention.has(hash)),
    )
    if (isMentioned || classes.length === 0) return false
    if (uses.some(({ kind }) => kind === 'shaded')) return true
    const fileNames = await this.#indexes.fileNamesOf(library)
    return path.own.some(({ archive }) => {
      const present = new Set(Array.from(archive.entries.keys(), fileNameOf))
      return fileNames.every((name) => present.has(name))
    })
  }
}

function withSide(choice: Choice, side: Side): Choice {
  if (side.origin === 'local') return { ...choice, local: side }
  return { ...choice, version: side.label, local: undefined }
}
