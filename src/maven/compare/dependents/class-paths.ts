/** Lists the jars on a dependent's class path. No upstream is asked for those that it has today. */
import type { Component } from '../../../api-types/contents.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { readDirectory, type ZipSource } from '../../../base/zip-reader.ts'
import type { PinnedJar } from '../../../slice/index.ts'
import { type Analysis, mayRead } from '../../advisories/contents/analysis.ts'
import { findByFileName, isFileOf, parseMavenNotation } from '../../advisories/contents/names.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import {
  type Coordinates,
  endingOf,
  formatCoordinates,
  formatGa,
  formatGav,
  type Gav,
} from '../../model/coordinates.ts'
import { DIRECTORY_LIMITS } from '../../read/jar/stored-jar.ts'
import {
  blockOnFile,
  fileOfKind,
  isBuiltByMaven4,
  newestBuild,
  type VersionFile,
} from '../../read/stored-versions.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import { type Archive, readEmbeddedPom } from '../archive.ts'
import type { Classes } from '../classes/hierarchy.ts'
import type { Pause } from '../classes/steps.ts'
import { findNeededGrant } from '../needed-grant.ts'
import type { LibraryFiles } from '../resolution/library-files.ts'
import type { Role, Side } from '../side.ts'
import { fail, type VisibleFiles } from '../visible-files.ts'
import { type Dependent, indexScopeOf } from './find-dependents.ts'
import { NESTED_BYTES_MAX, openNested, openUncached } from './zip-sources.ts'

export type PathJar = {
  /** Equal for jars with the same content. */
  readonly key: string
  /** Its `g:a:v`, or else its file name. */
  readonly name: string
  readonly gav: Gav | undefined
  readonly classifier?: string | undefined
  readonly isHosted: boolean
  /** The declarations of a local jar, which cannot be opened. */
  readonly classes?: Classes
  /** Whether the dependent's own jar has a copy of its classes. */
  readonly isShaded?: boolean
  /** Rejects with `ReadFailure` if the jar is missing or hidden, or is new and blocked. */
  open(): Promise<ZipSource>
}

type JarName = Gav & Pick<PathJar, 'classifier'>

type OwnJar = PathJar & { readonly archive: Archive }

export type ClassPath = {
  readonly own: readonly OwnJar[]
  readonly libraries: readonly PathJar[]
  readonly hasHiddenLibraries: boolean
  readonly isMaven4: boolean
}

/** Enough for the libraries of several generations of a framework. */
const CACHED_VERSIONS_MAX = 2_000

/** Limit on the archives of one dependent whose directories are in memory together. */
const OWN_JARS_MAX = 16

/** An application server has about 1,500. */
const LIBRARIES_MAX = 5_000

export const STORE_JAR = 'Deploy that jar, or download it once through this server.'

const ARCHIVE = /\.(?:[jwe]ar|zip)$/
const NOT_RUN = /-(?:sources|javadoc|tests)\.jar$/

/** Serves one comparison. Its methods reject with `ReadFailure`. */
export class ClassPaths {
  readonly #files: VisibleFiles
  readonly #pause: Pause
  readonly #versions = boundedMap<string, readonly VersionFile[]>(CACHED_VERSIONS_MAX)
  readonly #brought = boundedMap<string, VersionFile>(CACHED_VERSIONS_MAX)
  readonly #unpacked = boundedMap<string, ZipSource>(NESTED_BYTES_MAX, (zip) => zip.sizeBytes)

  constructor(files: VisibleFiles, pause: Pause) {
    this.#files = files
    this.#pause = pause
  }

  /** Returns the dependent's own archives, of which a POM-only artifact has none. */
  async rootsOf({ gav, builds: [build], repository, uses }: Dependent) {
    if (build !== undefined) return [await this.#pinned(gav, build.jar)]
    const files = (await this.#stored(gav)).filter((file) => file.repository === repository)
    const archives = newestBuild(files).filter(
      ({ place }) => ARCHIVE.test(place.path) && !NOT_RUN.test(place.path),
    )
    const roots = archives.filter(({ layout: { coordinates } }) => {
      // The index names a file without its version.
      const name = coordinates.artifactId + endingOf(coordinates)
      return coordinates.classifier === undefined || uses.some(({ chain }) => chain[0] === name)
    })
    const isPomOnly = fileOfKind(files, 'pom')?.stored.record.packaging === 'pom'
    if (roots.length === 0 && !isPomOnly)
      fail('not-found', `${formatGav(gav)} has no jar. Deploy it.`)
    return roots.map((file) => this.#jarOf(gav, file))
  }

  async of(dependent: Dependent, roots: readonly PathJar[]): Promise<ClassPath> {
    const whole =
      (await dependent.analysis()) ??
      fail('unavailable', 'It is still being indexed. Try again in a minute.')
    const { principal } = indexScopeOf(this.#files)
    const components = whole.components.filter((it) => mayRead(principal, it))
    const analysis = { ...whole, components }
    const { own, libraries } = await this.#withNested(roots, analysis)
    const pinned = dependent.builds[0]?.classPath
    for (const jar of pinned ?? []) {
      libraries.push(await this.#pinned(parseMavenNotation(jar.artifact), jar))
    }
    const isSelfContained = own.some(({ archive }) =>
      [...archive.entries.keys()].some((path) => /^(?:BOOT|WEB)-INF\/lib\//.test(path)),
    )
    const present = new Set(libraries.map(({ name }) => name))
    for (const file of isSelfContained ? [] : requiredFiles(analysis)) {
      if (present.has(formatGav(file))) continue
      const stored = fileOfKind(await this.#stored(file), 'jar', file.classifier)
      libraries.push({ ...this.#jarOf(file, stored), isShaded: file.isShaded })
    }
    const usesPoms = !isSelfContained && pinned === undefined
    const hasHiddenLibraries =
      usesPoms &&
      whole.components.some((it) => it.evidence === 'dependency' && !mayRead(principal, it))
    const isMaven4 = isBuiltByMaven4(await this.#filesOf(dependent))
    return { own, libraries, hasHiddenLibraries, isMaven4 }
  }

  /** Yields the deployed POM and the POM in the jar. Shading strips the first of its libraries. */
  async *pomsOf(dependent: Dependent, { own: [jar], libraries }: ClassPath) {
    const file = fileOfKind(await this.#filesOf(dependent), 'pom')
    const deployed = file && orThrow(await readDescriptor(this.#files.parts.store, file))
    const poms = [deployed, jar && (await readEmbeddedPom(jar.archive, dependent.gav))]
    if (libraries.some(({ isShaded }) => isShaded)) poms.reverse()
    yield* poms.filter((pom) => pom !== undefined)
  }

  async #filesOf({ gav, repository }: Dependent): Promise<readonly VersionFile[]> {
    return (await this.#stored(gav)).filter((it) => !repository || it.repository === repository)
  }

  /** Returns a jar that an upgrade brings or replaces, which a proxy may have to fetch. */
  async brought(wanted: JarName, files: LibraryFiles, role: Role = 'new'): Promise<PathJar> {
    const { groupId, artifactId, version, classifier } = wanted
    const jar = {
      groupId,
      artifactId,
      version,
      extension: 'jar',
      ...(classifier && { classifier }),
    }
    const name = formatCoordinates(jar)
    const find = async () =>
      this.#brought.get(name) ??
      (await files.find(jar)) ??
      fileOfKind(await this.#stored(jar), 'war')
    const found = await orRefusal(find())
    if (!found.ok) {
      return { ...this.#jarOf(jar, undefined), open: async () => orThrow<never>(found) }
    }
    this.#brought.set(name, found.value)
    return this.#jarOf(jar, found.value, role)
  }

  async local({ groupId, artifactId, version }: Gav, side: Side): Promise<PathJar> {
    const gav = { groupId, artifactId, version: side.version ?? version }
    const { classes } = await side.classes()
    const open = async () => fail('invalid', 'A local jar has only declarations.')
    return { key: formatGa(gav), name: side.label, gav, isHosted: true, classes, open }
  }

  async open(jar: PathJar): Promise<Archive> {
    const zip = await jar.open()
    const entries = await readDirectory(zip, { ...DIRECTORY_LIMITS, pause: this.#pause })
    if (entries.ok) return { zip, entries: new Map(entries.value) }
    const problem = entries.error === 'too-many' ? 'has too many entries' : 'is damaged'
    return fail('invalid', `Its jar ${problem}.`)
  }

  /** Finds the nested jars. One that has jars of its own, like a war in an ear, is not a library. */
  async #withNested(roots: readonly PathJar[], { components, unidentified }: Analysis) {
    const found = [...components, ...unidentified].filter(({ sha1, chain }) => {
      return sha1 !== undefined && !chain[0]?.includes(':')
    })
    const containers = new Set(found.map(({ chain }) => chain.slice(1, -1).join('!')))
    const identities = Map.groupBy(
      found.filter((it) => 'groupId' in it),
      ({ chain }) => chain.slice(1).join('!'),
    )
    const pending = roots.map((jar) => ({ ...jar, chain: [] as string[] }))
    const own: OwnJar[] = []
    const libraries: PathJar[] = []
    for (const jar of pending) {
      const archive = await this.open(jar)
      own.push({ ...jar, archive })
      for (const [path, entry] of archive.entries) {
        if (!/\.[jw]ar$/.test(path)) continue
        const chain = [...jar.chain, path]
        const candidates = identities.get(chain.join('!')) ?? []
        const gav = findByFileName(candidates, path) ?? candidates[0]
        const nested = await this.#nested(archive.zip, path, entry, gav)
        const isApplication = containers.has(chain.join('!')) && !path.includes('-INF/lib/')
        if (isApplication || path.endsWith('.war')) pending.push({ ...nested, chain })
        else libraries.push(nested)
        if (pending.length > OWN_JARS_MAX || libraries.length > LIBRARIES_MAX) {
          fail('too-large', 'It has too many nested jars.')
        }
      }
    }
    return { own, libraries }
  }

  async #nested(outer: ZipSource, path: string, entry: ZipEntry, gav: Component | undefined) {
    const name = gav ? formatGav(gav) : fileNameOf(path)
    const key = `${name} ${entry.sizeBytes} ${entry.crc32}`
    const copies = gav ? await this.#stored(gav) : []
    const copy = copies.find(({ stored: { record } }) => {
      return record.sums.sha1 === gav?.sha1 && record.sizeBytes === entry.sizeBytes
    })
    const open = async () => {
      const zip =
        this.#unpacked.get(key) ?? (await openNested(outer, entry, this.#files.parts.inflate))
      if (zip === undefined) fail('invalid', 'Its jar is damaged or too large.')
      if (entry.method === 'deflated') this.#unpacked.set(key, zip)
      return zip
    }
    const isHosted = copies.some((file) => this.#isHosted(file))
    const classifier = copy ? copy.layout.coordinates.classifier : gav && classifierIn(path, gav)
    return { key: copy?.stored.record.sums.sha256 ?? key, name, gav, classifier, isHosted, open }
  }

  /** The platform keeps a running jar even if its version is deleted. Grants then decide alone. */
  async #pinned(gav: Gav, { digest, sizeBytes }: PinnedJar): Promise<PathJar> {
    const { parts } = this.#files
    const file = (await this.#stored(gav)).find((it) => it.stored.record.sums.sha256 === digest)
    const jar = this.#jarOf(gav, file)
    if (file !== undefined || findNeededGrant(indexScopeOf(this.#files), gav)) return jar
    const zip = openUncached(parts.store.blobs, { kind: 'blob', digest }, sizeBytes)
    return { ...jar, key: digest, open: async () => zip }
  }

  #jarOf(gav: JarName, file: VersionFile | undefined, role: Role = 'old'): PathJar {
    const { store, policy } = this.#files.parts
    const name = formatGav(gav)
    const { classifier } = file?.layout.coordinates ?? gav
    const isHosted = file !== undefined && this.#isHosted(file)
    const isWithheld = (file: VersionFile) =>
      role === 'new'
        ? blockOnFile(policy, file)
        : policy.restrictionOnCopy(file.repository, file.layout, file.stored.record)
    if (file === undefined || isWithheld(file)) {
      const mayBeHidden = !this.#files.scope.principal.may('read')
      const absence = mayBeHidden ? 'is not stored, or you may not read it' : 'is not stored'
      const problem = file
        ? 'Its jar is blocked. Use another version, or have it unblocked.'
        : `Its jar ${absence}. ${STORE_JAR}`
      return {
        key: name,
        name,
        gav,
        classifier,
        isHosted,
        open: async () => fail('not-found', problem),
      }
    }
    const { sums, sizeBytes } = file.stored.record
    const open = async () => {
      const source = orThrow(await store.readSource(file.place, file.stored))
      return openUncached(store.blobs, source, sizeBytes)
    }
    return { key: sums.sha256, name, gav, classifier, isHosted, open }
  }

  #isHosted({ repository }: VersionFile): boolean {
    return this.#files.parts.repositories.hosted().some(({ name }) => name === repository)
  }

  async #stored(gav: Gav): Promise<readonly VersionFile[]> {
    const files = this.#versions.get(formatGav(gav)) ?? (await this.#files.stored(gav))
    this.#versions.set(formatGav(gav), files)
    return files
  }
}

/** Lists the jars of the dependencies, and of the libraries that were shaded into the own jar. */
function requiredFiles({ components, inputs = [] }: Analysis) {
  const shaded = components.filter(
    ({ evidence, chain, sha1 }) => evidence === 'pom.properties' && chain.length === 1 && !sha1,
  )
  const shadedNames = new Set(shaded.map(formatGav))
  const dependencies = components.filter(({ evidence }) => evidence === 'dependency')
  const names = new Set(dependencies.map(formatGav))
  // The inputs have classifiers, and tell jars from other types. Old analyses lack them.
  const consulted = inputs.filter((it) => it.extension === 'jar' && names.has(formatGav(it)))
  const jars = inputs.length > 0 ? consulted : dependencies
  const listed = new Set(jars.map(formatGav))
  const others = shaded.filter((it) => !listed.has(formatGav(it)))
  const files: Omit<Coordinates, 'extension'>[] = [...jars, ...others]
  return files.map((file) => ({ ...file, isShaded: shadedNames.has(formatGav(file)) }))
}

function classifierIn(path: string, gav: Gav): string | undefined {
  const rest = fileNameOf(path).slice(`${gav.artifactId}-${gav.version}-`.length, -'.jar'.length)
  return isFileOf(gav, path) && rest !== '' ? rest : undefined
}

export function fileNameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
