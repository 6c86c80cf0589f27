/** Works out what a version, a running slice or a local jar contains and needs. */
import { firstOf } from '../../../api-types/advisories-text.ts'
import type { Component, Inventory, Unidentified } from '../../../api-types/contents.ts'
import { utf8 } from '../../../base/bytes.ts'
import { isEmptyPom } from '../../dependencies/declared-pom.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import { fileOfKind, type VersionFile } from '../../read/stored-versions.ts'
import { type Analysis, joinPlaces, type Placed } from './analysis.ts'
import type { Inventories, StoredArchive } from './inventories.ts'
import {
  foreignPackages,
  isFileOf,
  isIndexable,
  ownAmong,
  parseFileName,
  parseGav,
} from './names.ts'
import { type RuntimeDependency, runtimeDependenciesOf } from './runtime-dependencies.ts'
import type { StoredLibraries } from './stored-libraries.ts'

export type AnalyserParts = {
  readonly libraries: StoredLibraries
  readonly inventories: Inventories
}

export type Subject = {
  /** Undefined for a jar that does not say what it is. */
  readonly own: Gav | undefined
  /** Of its own files. */
  readonly inventories: readonly Inventory[]
  /** The one that was deployed with it. */
  readonly pom?: Uint8Array | undefined
  /** The components of the SBOMs that were deployed with it. */
  readonly sboms?: readonly { readonly name: string; readonly listed: readonly Gav[] }[]
  /** All that it runs with, if that is known. Its POM then only explains why they are there. */
  readonly classPath?: readonly { readonly gav: Gav; readonly archive: StoredArchive }[] | undefined
  readonly gaps?: readonly string[]
}

/** With these the lists of a version fit into values of the map. */
const COMPONENTS_MAX = 6_000
const UNIDENTIFIED_MAX = 1_000
const GAPS_MAX = 200
const GAP_LENGTH_MAX = 500

/** `missing` are the POMs that are worth fetching. Rejects with `ReadFailure`. */
export async function analyse(
  parts: AnalyserParts,
  subject: Subject,
): Promise<{ analysis: Analysis; missing: readonly Gav[] }> {
  return new Analyser(parts, subject).run()
}

/** Where a file is: what leads to it, and who may know that. */
type Position = Placed<{ readonly chain: readonly string[]; readonly own: Gav | undefined }>

class Analyser {
  readonly #parts: AnalyserParts
  readonly #subject: Subject
  /** By coordinates and evidence. */
  readonly #components = new Map<string, Placed<Component>>()
  readonly #unidentified: Placed<Unidentified>[] = []
  readonly #gaps = new Map<string, Placed<{ text: string }>>()
  readonly #awaited = new Set<string>()
  readonly #dependencies: RuntimeDependency[] = []

  constructor(parts: AnalyserParts, subject: Subject) {
    this.#parts = parts
    this.#subject = subject
  }

  async run(): Promise<{ analysis: Analysis; missing: readonly Gav[] }> {
    const { own, inventories, sboms = [], gaps = [] } = this.#subject
    if (own !== undefined) this.#add(own, { evidence: 'itself', chain: [] })
    for (const text of gaps) this.#gap({ text })
    for (const { name, listed } of sboms) {
      for (const gav of listed) this.#add(gav, { evidence: 'sbom', chain: [name] })
    }
    await this.#resolve()
    for (const inventory of inventories) await this.#identify(inventory, { chain: [], own })
    await this.#addDependencies()
    for (const inventory of inventories) this.#addForeignClasses(inventory)
    return this.#finish()
  }

  /** Shading takes libraries out of the deployed POM, and leaves them in the one inside the jar. */
  async #resolve(): Promise<void> {
    const { own, pom, inventories } = this.#subject
    if (own !== undefined && pom !== undefined) await this.#resolvePom(own, pom)
    for (const inventory of inventories) {
      if (inventory.pom === undefined) continue
      const project = parseGav(inventory.pom.artifact)
      const isOwn = project.artifactId === own?.artifactId && isIndexable(project)
      const isShaded = (inventory.archives[0]?.declared.length ?? 0) > 1
      const isNeeded = isEmptyPom(pom) || isShaded || this.#foreignIn(inventory).length > 0
      if (isOwn && isNeeded) return this.#resolvePom(project, utf8(inventory.pom.text))
    }
  }

  async #resolvePom(project: Gav, pom: Uint8Array): Promise<void> {
    const found = await runtimeDependenciesOf(this.#parts.libraries, project, pom)
    this.#dependencies.push(...found.dependencies)
    if (this.#subject.classPath !== undefined) return
    for (const gap of found.gaps) this.#gap(gap)
    for (const name of found.changing) this.#awaited.add(name)
  }

  /** A dependency may have further libraries packed into it. */
  async #addDependencies(): Promise<void> {
    const { libraries, inventories } = this.#parts
    const { classPath } = this.#subject
    for (const { gav, archive } of classPath ?? []) {
      this.#add(gav, { evidence: 'class-path', chain: [] })
      await this.#identify(await inventories.of(archive), { chain: [formatGav(gav)], own: gav })
    }
    const present = new Set(Array.from(this.#components.values(), formatGav))
    const nested = new Set([...this.#components.values()].filter((it) => it.sha1).map(formatGav))
    const unread: RuntimeDependency[] = []
    for (const dependency of this.#dependencies) {
      const { file, chain, places } = dependency
      const name = formatGav(file)
      if (classPath !== undefined && !present.has(name)) continue
      this.#add(file, { evidence: 'dependency', chain, places })
      if (classPath !== undefined || nested.has(name) || file.extension === 'pom') continue
      const jar = fileOfKind(await libraries.files(file), file.extension, file.classifier)
      if (jar === undefined) {
        // A shaded library was read as a part of the jar that has it.
        if (!this.#components.has(`${name} pom.properties`)) unread.push(dependency)
        continue
      }
      await this.#identify(await inventories.of(inventories.archiveOf(jar)), {
        chain: [...chain, name],
        own: file,
        places: joinPlaces(places, libraries.placeOf(jar)),
      })
    }
    this.#awaitJars(unread)
  }

  /** Jars are not fetched for an analysis. It is repeated when a build or a deploy brings one. */
  #awaitJars(dependencies: readonly RuntimeDependency[]): void {
    if (dependencies.length === 0) return
    for (const { file } of dependencies) this.#awaited.add(`${file.artifactId}:${file.version}`)
    const names = firstOf(dependencies.map(({ file }) => formatGav(file)))
    const text =
      dependencies.length === 1
        ? `the jar of ${names} is not here, so what is packed into it is not known`
        : `the jars of ${names} are not here, so what is packed into them is not known`
    this.#gap({ text, places: joinPlaces(...dependencies.map(({ places }) => places)) })
  }

  async #identify(inventory: Inventory, { chain: above, own, places }: Position): Promise<void> {
    for (const text of inventory.gaps) this.#gap({ text, places })
    for (const { path, sha1, declared, listed = [] } of inventory.archives) {
      const chain = [...above, inventory.name, ...path]
      const gavs = declared.map(parseGav)
      const itself =
        sha1 === undefined ? own : await this.#identifyNested(gavs, { chain, sha1, places })
      const isOther = (gav: Gav) =>
        gav.artifactId !== itself?.artifactId || gav.groupId !== itself.groupId
      for (const gav of gavs.filter(isOther)) {
        this.#add(gav, { evidence: 'pom.properties', chain, places })
      }
      for (const gav of listed.map(parseGav).filter(isOther)) {
        this.#add(gav, { evidence: 'sbom', chain, places })
      }
    }
  }

  /** By checksum, by its `pom.properties`, or by the name of its file. Returns what it is. */
  async #identifyNested(
    declared: readonly Gav[],
    where: Placed<{ readonly chain: readonly string[]; readonly sha1: string }>,
  ): Promise<Gav | undefined> {
    const { libraries } = this.#parts
    const path = where.chain.at(-1) ?? ''
    const named = ownAmong(declared, path)
    const copies = await libraries.copiesOf(where.sha1)
    const stored = copies.map((file) => ({ ...gavOf(file), places: libraries.placeOf(file) }))
    if (named !== undefined && stored.some((it) => formatGav(it) === formatGav(named))) {
      this.#add(named, { ...where, evidence: 'checksum' })
      return named
    }
    if (named !== undefined) this.#add(named, { ...where, evidence: 'pom.properties' })
    // The same bytes may be stored under several names, and advisories know only one of them.
    for (const versions of Map.groupBy(stored, artifactDirectoryOf).values()) {
      const gav = ownAmong(versions, path) ?? versions[0]
      const places = joinPlaces(where.places, gav?.places)
      if (gav !== undefined) this.#add(gav, { ...where, evidence: 'checksum', places })
    }
    if (named !== undefined || stored.length > 0)
      return named ?? ownAmong(stored, path) ?? stored[0]
    return /\.zip$/i.test(path) ? undefined : this.#identifyByName(path, where)
  }

  /** The POM or an SBOM tells the group of a jar that has the artifactId in its name. */
  #identifyByName(path: string, where: Placed<Unidentified>): Gav | undefined {
    const known = [
      ...this.#dependencies.map(({ file, places }) => ({ ...file, places })),
      ...[...this.#components.values()].filter(({ evidence }) => evidence === 'sbom'),
    ]
    const suggested = parseFileName(path)
    const exact = known.filter((it) => isFileOf(it, path))
    const similar = known.filter((it) => it.artifactId === suggested?.artifactId)
    const [first, ...others] =
      exact.length > 0 ? exact : similar.map((it) => ({ ...it, ...suggested }))
    if (suggested !== undefined) this.#awaited.add(`${suggested.artifactId}:${suggested.version}`)
    if (first === undefined || others.some(({ groupId }) => groupId !== first.groupId)) {
      this.#unidentified.push({ ...where, ...suggested })
      return undefined
    }
    const places = joinPlaces(where.places, first.places)
    this.#add(first, { ...where, evidence: 'file-name', places })
    return first
  }

  #addForeignClasses(inventory: Inventory): void {
    for (const name of this.#foreignIn(inventory)) {
      this.#unidentified.push({ chain: [inventory.name, `classes in ${name}`] })
    }
  }

  #foreignIn({ packages, archives }: Inventory): string[] {
    const libraries = [
      ...this.#components.values(),
      ...this.#dependencies.map(({ file }) => file),
      ...(archives[0]?.declared.map(parseGav) ?? []),
    ]
    return foreignPackages(packages, this.#subject.own, libraries)
  }

  #add(gav: Gav, way: Placed<Pick<Component, 'evidence' | 'chain' | 'sha1'>>): void {
    const { groupId, artifactId, version } = gav
    const key = `${formatGav(gav)} ${way.evidence}`
    if (this.#components.has(key) || !isIndexable(gav)) return
    this.#components.set(key, { groupId, artifactId, version, ...way })
  }

  #gap({ text, places }: Placed<{ readonly text: string }>): void {
    this.#gaps.set(text, { text: text.slice(0, GAP_LENGTH_MAX).toWellFormed(), places })
  }

  async #finish(): Promise<{ analysis: Analysis; missing: readonly Gav[] }> {
    const { libraries } = this.#parts
    const components = [...this.#components.values()].slice(0, COMPONENTS_MAX)
    const gaps = [...this.#gaps.values()].slice(0, GAPS_MAX)
    if (this.#components.size > COMPONENTS_MAX) {
      gaps.push({ text: `it has more than ${COMPONENTS_MAX} libraries` })
    }
    const missing = gaps.flatMap(({ text }) => libraries.missingIn(text)).map(parseGav)
    for (const { artifactId, version } of missing.filter(isIndexable)) {
      this.#awaited.add(`${artifactId}:${baseVersionOf(version)}`)
    }
    // The licences of packed libraries are in their POMs.
    for (const each of components) {
      const isPacked = each.evidence !== 'itself' && each.evidence !== 'dependency'
      if (isPacked && !fileOfKind(await libraries.files(each), 'pom')) missing.push(each)
    }
    const unidentified = this.#unidentified.slice(0, UNIDENTIFIED_MAX)
    const awaited = [...this.#awaited].filter((name) => AWAITABLE.test(name))
    return { analysis: { components, unidentified, gaps, awaited }, missing }
  }
}

/** Fits into the key of a posting. */
const AWAITABLE = /^[\w.-]{1,250}:[^:]{1,250}$/

function gavOf({ layout: { coordinates, baseVersion } }: VersionFile): Gav {
  return { groupId: coordinates.groupId, artifactId: coordinates.artifactId, version: baseVersion }
}
