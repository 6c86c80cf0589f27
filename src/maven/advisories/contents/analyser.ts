/**
 * Determines the libraries that a version, a running slice or a local jar contains and depends on.
 */
import { abbreviateList } from '../../../api-types/advisories-text.ts'
import type { Inventory } from '../../../api-types/contents.ts'
import { utf8 } from '../../../base/bytes.ts'
import { isEmptyPom } from '../../dependencies/declared-pom.ts'
import {
  type Coordinates,
  formatCoordinates,
  formatGav,
  type Gav,
  parseGav,
} from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { withSbtAlias } from '../../model/version-membership.ts'
import { fileOfKind } from '../../read/stored-versions.ts'
import { type Analysis, type Gap, joinPlaces, NOT_HERE, type OnStep } from './analysis.ts'
import { AnalysisDraft } from './analysis-draft.ts'
import { isRange, readInputs } from './analysis-inputs.ts'
import { gradleDifferences } from './gradle-differences.ts'
import { type IdentifierParts, LibraryIdentifier } from './identifier.ts'
import type { StoredArchive } from './inventories.ts'
import { isIndexable } from './names.ts'
import { isOwnPackage } from './packages.ts'
import {
  type BuildTool,
  type RuntimeDependency,
  resolveRuntimeDependencies,
} from './runtime-dependencies.ts'

type AnalyserParts = IdentifierParts & { readonly onStep?: OnStep }

export type AnalysisSubject = BuildTool & {
  /** The subject's coordinates. Undefined for a jar that does not declare any. */
  readonly own: Gav | undefined
  /** Inventories of the subject's own files. */
  readonly inventories: readonly Inventory[]
  /** The POM that was deployed with the subject. */
  readonly pom?: Uint8Array | undefined
  /** Components listed in the SBOMs that were deployed with the subject. */
  readonly sboms?: readonly { readonly name: string; readonly listed: readonly Gav[] }[]
  /**
   * The complete runtime class path, if known. The POM then only explains why a library is on it.
   */
  readonly classPath?: readonly { readonly gav: Gav; readonly archive: StoredArchive }[] | undefined
  readonly gaps?: readonly Gap[]
}

export type AnalysisOutcome = {
  readonly analysis: Analysis
  /** The POMs that are worth fetching. */
  readonly missing: readonly Gav[]
  /** The POMs and jars whose absence causes a gap. */
  readonly unread: readonly Coordinates[]
}

/** Analyses the subject. Rejects with `ReadFailure`. */
export async function analyse(
  parts: AnalyserParts,
  subject: AnalysisSubject,
): Promise<AnalysisOutcome> {
  return new Analyser(parts, subject).run()
}

/**
 * Reports whether a file has archives in `WEB-INF/lib` or `BOOT-INF/lib`. Such a war or Spring Boot
 * jar takes its libraries from there.
 */
export function hasOwnLibraries({ archives }: Inventory): boolean {
  return archives.some(({ path }) => /^(?:BOOT|WEB)-INF\/lib\//.test(path[0] ?? ''))
}

/** Reports whether the project's jar seems to contain copied classes of other libraries. */
function looksShaded({ archives }: Inventory, project: Gav): boolean {
  const { declared = [], packages = [], startClass } = archives[0] ?? {}
  if (declared.length > 1) return true
  // Every Spring Boot jar has the foreign packages of its launcher, so they are no evidence.
  if (startClass) return false
  return packages.some((name) => !isOwnPackage(project, name))
}

class Analyser {
  readonly #parts: AnalyserParts
  readonly #subject: AnalysisSubject
  readonly #draft = new AnalysisDraft()
  readonly #dependencies: RuntimeDependency[] = []
  readonly #consulted: Coordinates[] = []
  readonly #unread: Coordinates[] = []

  constructor(parts: AnalyserParts, subject: AnalysisSubject) {
    this.#parts = parts
    this.#subject = subject
  }

  async run(): Promise<AnalysisOutcome> {
    const { own, inventories, classPath, sboms = [], gaps = [] } = this.#subject
    const draft = this.#draft
    if (own !== undefined) draft.add(own, { evidence: 'itself', chain: [] })
    const [, sbtAlias] = own ? withSbtAlias(own) : []
    if (sbtAlias !== undefined) draft.add(sbtAlias, { evidence: 'file-name', chain: [] })
    for (const gap of gaps) draft.addGap(gap)
    for (const { name, listed } of sboms) {
      for (const gav of listed) draft.add(gav, { evidence: 'sbom', chain: [name] })
    }
    await this.#resolveDependencies()
    const listed = sboms.flatMap((it) => it.listed)
    const expected = [
      ...this.#dependencies.map(({ file, places }) => ({ ...file, places })),
      ...listed,
    ]
    const identifier = new LibraryIdentifier(this.#parts, draft, expected)
    // A dependency that is not on a known class path is not reported as a component, so it must not
    // account for any classes either.
    const builtWith = classPath === undefined ? expected : listed
    for (const each of inventories) await identifier.addFile(each, { chain: [], own, builtWith })
    for (const { gav, archive } of classPath ?? []) {
      draft.add(gav, { evidence: 'class-path', chain: [] })
      await identifier.addFile(await this.#parts.inventories.of(archive), {
        chain: [formatGav(gav)],
        own: gav,
      })
    }
    await this.#addDependencies(identifier)
    const missing = await this.#missingPoms()
    const inputs = await readInputs(this.#parts.libraries, this.#consulted, this.#parts.onStep)
    for (const { artifactId } of inputs.filter(isRange)) draft.addAwaited(`${artifactId}:*`)
    return { analysis: { ...draft.result(), inputs }, missing, unread: this.#unread }
  }

  /**
   * Resolves the dependencies of the deployed POM, and if needed of the POM inside the jar. Shading
   * removes libraries from the deployed POM, but leaves them in the embedded POM.
   */
  async #resolveDependencies(): Promise<void> {
    const { own, pom, inventories } = this.#subject
    if (own !== undefined && pom !== undefined) await this.#resolvePom(own, pom)
    for (const inventory of inventories) {
      if (inventory.pom === undefined) continue
      const project = parseGav(inventory.pom.artifact)
      const isOwn = project.artifactId === own?.artifactId && isIndexable(project)
      const needsEmbeddedPom = isEmptyPom(pom) || looksShaded(inventory, project)
      if (isOwn && needsEmbeddedPom) return this.#resolvePom(project, utf8(inventory.pom.text))
    }
  }

  async #resolvePom(project: Gav, pom: Uint8Array): Promise<void> {
    const { libraries } = this.#parts
    const { gradle, classPath, inventories } = this.#subject
    const { dependencies, gaps, missingPoms, changing, consulted } =
      await resolveRuntimeDependencies(libraries, project, pom, this.#subject, this.#parts.onStep)
    this.#dependencies.push(...dependencies)
    if (classPath !== undefined) return
    for (const gap of gaps) this.#draft.addGap(gap)
    for (const { groupId, artifactId, version } of missingPoms) {
      this.#unread.push({ groupId, artifactId, version, extension: 'pom' })
    }
    for (const name of changing) this.#draft.addAwaited(name)
    for (const gav of consulted) this.#consulted.push({ ...gav, extension: 'pom' })
    // A war or Spring Boot jar contains the versions that Gradle chose, so it needs no comparison.
    if (gradle === undefined || inventories.some(hasOwnLibraries)) return
    for (const { file } of dependencies) this.#consulted.push({ ...file, extension: 'module' })
    const differences = await gradleDifferences(libraries, gradle, dependencies)
    for (const gap of differences) this.#draft.addGap(gap)
  }

  /** Adds the dependencies, and the libraries that are bundled in their jars. */
  async #addDependencies(identifier: LibraryIdentifier): Promise<void> {
    const { libraries, inventories } = this.#parts
    const { classPath } = this.#subject
    const { components } = this.#draft
    const componentNames = new Set(components.map(formatGav))
    const shaded = new Set(
      components.filter((it) => it.evidence === 'pom.properties').map(formatGav),
    )
    // Only a component that was found as a whole jar has a checksum.
    const nested = new Set(components.filter((it) => it.sha1).map(formatGav))
    const consultedFiles = new Set<string>()
    const withoutJar: RuntimeDependency[] = []
    for (const dependency of this.#dependencies) {
      await this.#parts.onStep?.()
      const { file, chain, places } = dependency
      const name = formatGav(file)
      if (classPath !== undefined && !componentNames.has(name)) continue
      this.#draft.add(file, { evidence: 'dependency', chain, places })
      const key = formatCoordinates(file)
      // The jars on a known class path have been scanned already.
      if (classPath !== undefined) continue
      if (file.extension === 'pom' || consultedFiles.has(key)) continue
      const isScannedAsNestedJar = nested.has(name) && file.classifier === undefined
      if (isScannedAsNestedJar) continue
      consultedFiles.add(key)
      this.#consulted.push(file)
      const jar = fileOfKind(await libraries.files(file), file.extension, file.classifier)
      if (jar === undefined) {
        // A shaded or nested library has been scanned as part of the jar that contains it.
        if (!shaded.has(name) && !nested.has(name)) withoutJar.push(dependency)
        continue
      }
      await identifier.addFile(await inventories.of(inventories.archiveOf(jar)), {
        chain: [...chain, name],
        own: file,
        isFromUpstream: libraries.isFromUpstream(jar),
        places: joinPlaces(places, libraries.placeOf(jar)),
      })
    }
    this.#recordMissingJars(withoutJar)
  }

  /**
   * Records a gap for dependencies whose jars are not stored. The analysis is repeated when a
   * build, a gate or a deploy stores one.
   */
  #recordMissingJars(dependencies: readonly RuntimeDependency[]): void {
    if (dependencies.length === 0) return
    for (const { file } of dependencies) {
      this.#unread.push(file)
      this.#draft.addAwaited(`${file.artifactId}:${file.version}`)
    }
    const names = abbreviateList(dependencies.map(({ file }) => formatGav(file)))
    const text =
      dependencies.length === 1
        ? `the jar of ${names} is ${NOT_HERE}, so its bundled libraries are unknown`
        : `the jars of ${names} are ${NOT_HERE}, so their bundled libraries are unknown`
    this.#draft.addGap({ text, places: joinPlaces(...dependencies.map(({ places }) => places)) })
  }

  /** Returns the POMs that are worth fetching. Those that cause a gap are also marked as awaited. */
  async #missingPoms(): Promise<Gav[]> {
    const { libraries } = this.#parts
    const { components } = this.#draft
    const names = this.#unread.filter((gav) => libraries.isPomMissing(gav)).map(formatGav)
    const missing = [...new Set(names)].map(parseGav)
    for (const { artifactId, version } of missing.filter(isIndexable)) {
      this.#draft.addAwaited(`${artifactId}:${baseVersionOf(version)}`)
    }
    // The POMs of bundled libraries are needed for their licences.
    for (const each of components) {
      const isBundled = each.evidence !== 'itself' && each.evidence !== 'dependency'
      if (isBundled && !fileOfKind(await libraries.files(each), 'pom')) missing.push(each)
    }
    return missing
  }
}
