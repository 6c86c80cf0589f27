/** Resolves dependencies as Maven does, but with chosen versions of some libraries. */

import type { Requirement } from '../../../api-types/compare.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'
import { faultIn, needsPom } from '../../dependencies/class-path.ts'
import { type Dependency, dependencyOn, fileOf } from '../../dependencies/dependency.ts'
import { type Conflict, resolveTree, type TreeRoot } from '../../dependencies/dependency-tree.ts'
import { type DescriptorSource, Descriptors, NO_POM } from '../../dependencies/descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../../dependencies/effective-poms.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import { systemPropertiesOf } from '../../dependencies/profile-activation.ts'
import { scopesOf } from '../../dependencies/scopes.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { type Coordinates, formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { budgeted } from '../../store/heap-budget.ts'
import type { Side } from '../side.ts'
import type { LibraryFiles } from './library-files.ts'

export type Choice = Ids & {
  /**
   * A `library` is on the class path, and a `pom` is a parent or BOM of the project. `added` becomes
   * a direct dependency, while `spare` is used only if something needs it.
   */
  readonly role: 'library' | 'pom' | 'added' | 'spare'
  /** For a local jar, this is the stored version that it stands in for, or empty. */
  readonly version: string
  readonly local?: Side | undefined
}

/** The choices by `g:a`. */
export type Choices = ReadonlyMap<string, Choice>

export type Resolution = {
  /** The jars of all scopes but `test` by their `slotOf`, nearest first. */
  readonly jars: ReadonlyMap<string, Coordinates & { readonly isProvided: boolean }>
  /** Why the dependencies of a `g:a:v` are unknown. */
  readonly faults: ReadonlyMap<string, string>
}

/** Names what is on a class path only once, whatever its version. */
export function slotOf(jar: Ids & { readonly classifier?: string | undefined }): string {
  return jar.classifier ? `${formatGa(jar)}:${jar.classifier}` : formatGa(jar)
}

/** The same typical server as in the index, which supplies today's class path. */
const SYSTEM = systemPropertiesOf(CURRENT_JAVA, 'linux', 'x64')

/** A comparison substitutes the old and the new version of a BOM, and rarely more. */
const SUBSTITUTIONS_MAX = 4

const CACHED_LIBRARIES_MAX = 500

/** Its methods reject with `ReadFailure`. */
export class Resolutions {
  readonly files: LibraryFiles
  readonly #poms: EffectivePoms
  readonly #descriptors: Descriptors
  readonly #substituting = boundedMap<string, EffectivePoms>(SUBSTITUTIONS_MAX)
  readonly #declared = boundedMap<string, Declared>(CACHED_LIBRARIES_MAX)

  constructor(files: LibraryFiles) {
    this.files = files
    this.#poms = new NotingPoms(files)
    this.#descriptors = new Descriptors(this.#poms, files)
  }

  /** Builds a project's POM with the chosen parents and BOMs. Its libraries keep their own. */
  project(gav: Gav, pom: Uint8Array, choices: Choices = new Map()) {
    const chosen = new Map([...choices].filter(([, { role }]) => role === 'pom'))
    if (chosen.size === 0) return this.#poms.of(gav, pom)
    const key = Array.from(chosen.values(), formatGav).join()
    const source = {
      pom: (wanted: Gav) => this.files.pom(withChoice(wanted, chosen)),
      versions: this.files.versions.bind(this.files),
    }
    const poms = this.#substituting.get(key) ?? new EffectivePoms(source, SYSTEM)
    this.#substituting.set(key, poms)
    return poms.of(gav, pom)
  }

  /** Returns a library's direct dependencies. */
  async declaredBy({ local, ...gav }: Gav & Pick<Choice, 'local'>): Promise<Declared> {
    const key = `${formatGav(gav)} ${local?.label}`
    const declared =
      this.#declared.get(key) ??
      (local ? await this.#declaredLocally(gav, local) : declaredIn(await this.#poms.of(gav)))
    this.#declared.set(key, declared)
    return declared
  }

  /**
   * A local jar may lack its POM, or have a parent that is not released yet. The stored version
   * then fills in. It also shows which dependencies the build shades, and strips from the POM.
   */
  async #declaredLocally(gav: Gav, local: Side): Promise<Declared> {
    const stored = await this.declaredBy(gav)
    const pom = await local.pom()
    if (pom === undefined) return stored
    const deployed = new Map(stored.dependencies.map((it) => [slotOf(it), it]))
    const bytes = stored.fault ? undefined : await this.files.embeddedPom(gav)
    const embedded = declaredIn(bytes && (await this.#poms.of(gav, bytes))).dependencies
    const stripped = new Set(embedded.map(slotOf).filter((slot) => !deployed.has(slot)))
    const fault = pom.faults[0]?.detail
    const filled = new Map(fault ? deployed : [])
    for (const it of pom.dependencies) {
      const slot = slotOf(it)
      if (!stripped.has(slot) && (isValidGav(it) || !filled.has(slot))) filled.set(slot, it)
    }
    return { dependencies: [...filled.values()], fault }
  }

  async resolve(project: TreeRoot, choices: Choices): Promise<Resolution> {
    const choose = (all: readonly Dependency[]) => all.map((it) => withChoice(it, choices))
    const added = [...choices.values()].filter(({ role }) => role === 'added').map(dependencyOn)
    const others = project.dependencies.filter((it) => choices.get(slotOf(it))?.role !== 'added')
    const { isMaven4 } = project
    const source: DescriptorSource = {
      candidatesFor: async (it) =>
        choices.get(formatGa(it))?.local
          ? { versions: [it.version] }
          : this.#descriptors.candidatesFor(it),
      of: async (dependency) => {
        const choice = choices.get(formatGa(dependency))
        const found = choice?.local
          ? {
              ...NO_POM,
              ...(await this.declaredBy(choice)),
              fault: (await choice.local.pom())?.faults[0],
            }
          : await this.#descriptors.of(dependency)
        const managed = isMaven4 ? choose(found.managed) : []
        return { ...found, dependencies: choose(found.dependencies), managed }
      },
    }
    const root = { dependencies: [...choose(others), ...added], managed: choose(project.managed) }
    const tree = await resolveTree({ ...root, isMaven4 }, source)
    if (tree.ok) return resolutionOf(tree.value)
    return { jars: new Map(), faults: new Map([['', tree.error]]) }
  }

  /** Resolves a project that has only these libraries. */
  resolveAlone(libraries: readonly Gav[], choices: Choices = new Map()): Promise<Resolution> {
    return this.resolve({ dependencies: libraries.map(dependencyOn), managed: [] }, choices)
  }

  /** Says whether two sets of choices differ in more than the chosen jars. */
  async compare(before: Choices, after: Choices): Promise<'same' | 'changed' | 'unknown'> {
    let isKnown = true
    for (const [name, now] of after) {
      const old = before.get(name)
      if (now.role === 'spare' || (old?.version === now.version && old.local === now.local))
        continue
      if (old === undefined || now.role === 'pom') return 'changed'
      const from = await this.declaredBy(old)
      const to = await this.declaredBy(now)
      if (signatureOf(from, after) !== signatureOf(to, after)) return 'changed'
      isKnown &&= from.fault === to.fault
    }
    return isKnown ? 'same' : 'unknown'
  }
}

type Declared = { readonly dependencies: readonly Dependency[]; readonly fault: string | undefined }

function declaredIn(pom: EffectivePom | undefined): Declared {
  if (pom === undefined) return { dependencies: [], fault: 'it has no POM' }
  return { dependencies: pom.dependencies, fault: pom.faults[0]?.detail }
}

/** Reports whether a library passes the dependency on to its users. */
export function isRequired({ scope = '', isOptional }: Dependency | Requirement): boolean {
  return !isOptional && !['provided', 'test'].includes(scope)
}

/** Writes what a library passes on to its users, without the versions that are chosen anyway. */
function signatureOf({ dependencies }: Declared, choices: Choices): string {
  const lines = dependencies.filter(isRequired).map((it) => {
    const { version, exclusions } = withChoice(it, choices)
    return [slotOf(it), version, ...exclusions.map(formatGa)].join()
  })
  return lines.sort().join('\n')
}

function withChoice<T extends Gav>(wanted: T, choices: Choices): T {
  const choice = choices.get(formatGa(wanted))
  const version = choice?.version || choice?.local?.version
  return version ? { ...wanted, version } : wanted
}

function resolutionOf(tree: readonly Conflict[]): Resolution {
  const scopes = scopesOf(tree)
  const jars = new Map<string, Coordinates & { isProvided: boolean }>()
  const faults = new Map<string, string>()
  for (const conflict of tree) {
    const scope = scopes.get(conflict) ?? ''
    const node = conflict.winner ?? conflict.nodes[0]
    if (node === undefined || !['compile', 'runtime', 'provided'].includes(scope)) continue
    const file = fileOf(node.dependency)
    const name = formatGav(file)
    const fault = faultIn(conflict)?.detail
    if (fault !== undefined) faults.set(name, fault)
    else if (node.descriptor.isMissing && needsPom(node)) {
      faults.set(name, `the POM of ${name} is not available`)
    }
    if (file.extension !== 'jar') continue
    jars.set(slotOf(file), { ...file, isProvided: scope === 'provided' })
  }
  return { jars, faults }
}

class NotingPoms extends EffectivePoms {
  readonly #files: LibraryFiles

  constructor(files: LibraryFiles) {
    super(files, SYSTEM)
    this.#files = files
  }

  override async of(gav: Gav, bytes?: Uint8Array): Promise<EffectivePom | undefined> {
    const pom = await super.of(gav, bytes)
    if (pom !== undefined && bytes === undefined) this.#files.noteEffective(pom)
    return pom
  }
}

/** The POMs of ten generations of Spring Boot, with their libraries. */
const CACHED_POM_BYTES_MAX = 16 * 1_024 * 1_024

/** Most servers have the dependents of one organisation. */
const ORGANISATIONS_MAX = 3

/** Returns a function that shares resolutions among the dependents of an organisation. */
export function resolutionsByOrganisation(filesFor: (organisation: string) => LibraryFiles) {
  const cache = boundedMap<string, Resolutions>(ORGANISATIONS_MAX)
  const readBytesMax = budgeted('comparison', CACHED_POM_BYTES_MAX)
  return (organisation: string): Resolutions => {
    const cached = cache.get(organisation)
    if (cached !== undefined && cached.files.readBytes < readBytesMax) return cached
    const resolutions = new Resolutions(filesFor(organisation))
    cache.set(organisation, resolutions)
    return resolutions
  }
}
