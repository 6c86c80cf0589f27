/**
 * Identifies an archive and the libraries in it. The same rules apply to stored files, nested
 * archives, dependencies, running jars and local files.
 *
 * Rule 1: coordinates, checksums, `pom.properties` and SBOMs all add identities. The same bytes may
 * be stored under several names, of which an advisory lists only one.
 *
 * Rule 2: only an upstream's copy overrules `pom.properties`, and only with another version of the
 * same artifact. Otherwise anyone who may deploy could hide a vulnerable jar by storing it as a
 * fixed version. The exception is a file whose own version only adds a qualifier to the declared
 * version, as in `12.8.2.jre11`.
 *
 * Rule 3: classes that belong to none of these identities are a gap.
 */

import type { Evidence, Inventory } from '../../../api-types/contents.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import { formatGav, type Gav, parseGav } from '../../model/coordinates.ts'
import { rootOf } from '../../model/name-root.ts'
import { baseVersionOf } from '../../model/version.ts'
import { fileOfKind } from '../../read/stored-versions.ts'
import { joinPlaces, type WithPlaces } from './analysis.ts'
import type { AnalysisDraft } from './analysis-draft.ts'
import type { Inventories } from './inventories.ts'
import {
  findByFileName,
  isFileOf,
  isIndexable,
  isSameArtifact,
  parseFileName,
  shortPackage,
} from './names.ts'
import { isNamedAfter, isWithin, ownPackages } from './packages.ts'
import type { StoredCopy, StoredLibraries } from './stored-libraries.ts'

export type IdentifierParts = {
  readonly libraries: StoredLibraries
  readonly inventories: Inventories
}

/** The context of an archive: the chain that leads to it, and the permissions needed to see it. */
export type ArchivePosition = WithPlaces<{
  readonly chain: readonly string[]
  /** The coordinates under which the archive is stored or required. */
  readonly own?: Gav | undefined
  readonly isFromUpstream?: boolean
  /** Libraries whose classes the archive's build may have copied into it. */
  readonly builtWith?: readonly Gav[]
}>

type Archive = Inventory['archives'][number]

/** Coordinates that identify an archive as a whole, with the evidence for them. */
type Identity = WithPlaces<
  Gav & { readonly evidence: Evidence; readonly isFromUpstream?: boolean | undefined }
>

/**
 * Spring Boot's plugin adds its launcher and these tools to a jar itself, so no build fetches them.
 */
const SPRING_BOOT = 'org.springframework.boot'
const BOOT_TOOLS = ['spring-boot-jarmode-layertools', 'spring-boot-jarmode-tools']
const BOOT_LAUNCHER = `${SPRING_BOOT}.loader`

/** Matches jars that may be libraries even without classes, such as WebJars. */
const LIBRARY_FILE = /(?<!-(?:sources|javadoc))\.jar$/i

/**
 * Limit on the packages listed for an unidentified jar, so that its entry fits into a map value.
 */
const PACKAGES_NAMED_MAX = 500

/** Matches a version suffix that is empty or begins with a qualifier, such as `.jre11`. */
const OPTIONAL_QUALIFIER = /^(?:$|[.-][a-z])/i

export class LibraryIdentifier {
  readonly #parts: IdentifierParts
  readonly #draft: AnalysisDraft
  readonly #expected: WithPlaces<Gav>[]

  /**
   * Creates an identifier. `expected` lists the dependencies and SBOM components, which supply the
   * groupId of a jar that is known only by its file name.
   */
  constructor(parts: IdentifierParts, draft: AnalysisDraft, expected: readonly WithPlaces<Gav>[]) {
    this.#parts = parts
    this.#draft = draft
    this.#expected = [...expected]
  }

  /** Adds a file with all its nested archives and gaps. Rejects with `ReadFailure`. */
  async addFile(inventory: Inventory, position: ArchivePosition): Promise<void> {
    const { chain: parentChain, places } = position
    for (const [index, gap] of inventory.gaps.entries()) {
      // The first gap of an aborted scan gives the reason for the abort.
      const weight = inventory.isAborted && index === 0 ? 'aborted' : undefined
      this.#draft.addGap({ text: [...parentChain.slice(-1), gap].join(' → '), places, weight })
    }
    for (const archive of inventory.archives) {
      const chain = [...parentChain, inventory.name, ...archive.path]
      const isNested = archive.path.length > 0
      // Ignore the checksum of an outermost jar without code, because unrelated projects have
      // identical empty jars.
      const hasCode = inventory.archives.length > 1 || inventory.packages.length > 0
      const fileSha1 = hasCode ? inventory.sha1 : undefined
      const sha1 = isNested ? archive.sha1 : fileSha1
      const copies = sha1 === undefined ? [] : await this.#parts.libraries.copiesOf(sha1)
      await this.#addArchive(
        { ...archive, sha1 },
        copies,
        isNested ? { chain, places } : { ...position, chain },
      )
    }
  }

  async #addArchive(
    archive: Archive,
    copies: readonly StoredCopy[],
    position: ArchivePosition,
  ): Promise<void> {
    const { chain, places, own, builtWith = [] } = position
    const declared = archive.declared
      .map(parseGav)
      .filter((it) => !isOverruled(it, copies, position))
    const identities = identitiesOf(declared, copies, position)
    if (identities.length === 0) {
      identities.push(...this.#identifyByFileName(archive, chain.at(-1) ?? ''))
    }
    for (const { evidence, ...gav } of identities) {
      if (evidence === 'itself') continue
      this.#draft.add(gav, {
        evidence,
        chain,
        sha1: archive.sha1,
        places: joinPlaces(places, gav.places),
      })
    }
    const shaded = declared.filter(
      (gav) => !identities.some((it) => formatGav(it) === formatGav(gav)),
    )
    for (const gav of shaded) this.#draft.add(gav, { evidence: 'pom.properties', chain, places })
    const listed = (archive.listed ?? [])
      .map(parseGav)
      .filter((gav) => !identities.some((it) => isSameArtifact(gav, it)))
    for (const gav of listed) {
      this.#draft.add(gav, { evidence: 'sbom', chain, places })
      this.#expected.push({ ...gav, places })
    }
    const foreign = foreignPackages(archive, identities)
    const bundled = [...shaded, ...listed, ...builtWith]
    const unknownPackages = await this.#unattributedPackages(foreign, bundled)
    const isAnonymous = own === undefined && identities.length === 0
    if (isAnonymous) this.#addUnidentifiedArchive(archive, unknownPackages, position)
    else this.#addUnidentifiedClasses(unknownPackages, position)
  }

  /**
   * Identifies a nested jar by its file name. The groupId comes from a dependency or SBOM component
   * with the same artifactId.
   */
  #identifyByFileName({ path }: Archive, name: string): Identity[] {
    if (path.length === 0) return []
    const suggested = parseFileName(name)
    if (suggested && BOOT_TOOLS.includes(suggested.artifactId)) {
      return [{ groupId: SPRING_BOOT, ...suggested, evidence: 'file-name' }]
    }
    if (suggested) this.#draft.addAwaited(`${suggested.artifactId}:${suggested.version}`)
    const named = this.#expected.filter(({ artifactId }) => name.includes(artifactId))
    const exact = named.filter((it) => isFileOf(it, name))
    const similar = named.filter((it) => it.artifactId === suggested?.artifactId)
    const candidates = exact.length > 0 ? exact : similar.map((it) => ({ ...it, ...suggested }))
    const [first, ...others] = candidates
    if (first === undefined || others.some(({ groupId }) => groupId !== first.groupId)) return []
    return [{ ...first, evidence: 'file-name' }]
  }

  /**
   * Returns the packages that belong to none of the libraries. A library's packages are read from
   * its jar, or guessed from its name if the jar is not stored.
   */
  async #unattributedPackages(packages: readonly string[], libraries: readonly Gav[]) {
    let remaining = packages
    const withoutJar: Gav[] = []
    for (const library of libraries.filter(isIndexable)) {
      if (remaining.length === 0) break
      const jarPackages = await storedPackages(this.#parts, library)
      if (jarPackages === undefined) withoutJar.push(library)
      const isInLibrary = (name: string) =>
        jarPackages ? jarPackages.has(name) : isNamedAfter(library, name)
      remaining = remaining.filter((name) => !isInLibrary(name))
    }
    if (remaining.length > 0) {
      for (const it of withoutJar) this.#draft.addAwaited(`${it.artifactId}:${it.version}`)
    }
    return remaining
  }

  /** Records an archive as unidentified if it may be a library. */
  #addUnidentifiedArchive(
    archive: Archive,
    unknownPackages: readonly string[],
    { chain, places }: ArchivePosition,
  ): void {
    const name = chain.at(-1) ?? ''
    const suggested = parseFileName(name)
    const isNamedJar = suggested !== undefined && LIBRARY_FILE.test(name) && archive.path.length > 0
    if (unknownPackages.length === 0 && !isNamedJar) return
    this.#draft.addUnidentified({
      chain,
      sha1: archive.sha1,
      ...suggested,
      packages: shortenPackages(unknownPackages),
      places,
    })
  }

  #addUnidentifiedClasses(
    unknownPackages: readonly string[],
    { chain, places }: ArchivePosition,
  ): void {
    for (const [organisation, all] of Map.groupBy(unknownPackages, rootOf)) {
      this.#draft.addUnidentified({
        chain: [...chain, `classes in ${organisation}`],
        packages: shortenPackages(all),
        places,
      })
    }
  }
}

/**
 * Returns a library's own packages, read from its jar. Returns undefined if the jar is not stored.
 */
export async function storedPackages(
  { libraries, inventories }: IdentifierParts,
  library: Gav,
): Promise<ReadonlySet<string> | undefined> {
  const jar = fileOfKind(await libraries.files(library), 'jar')
  if (jar === undefined) return undefined
  const { archives } = await inventories.of(inventories.archiveOf(jar))
  return new Set(ownPackages(library, archives[0]?.packages ?? [], libraries.isFromUpstream(jar)))
}

/** Reports whether a `pom.properties` entry is overruled under rule 2. */
function isOverruled(
  declared: Gav,
  copies: readonly StoredCopy[],
  { own, isFromUpstream }: ArchivePosition,
): boolean {
  if (own !== undefined && isSameArtifact(declared, own)) {
    const version = baseVersionOf(declared.version).replace(/-SNAPSHOT$/, '')
    const suffix = own.version.slice(version.length)
    const isQualified = own.version.startsWith(version) && OPTIONAL_QUALIFIER.test(suffix)
    if (isFromUpstream || isQualified) return true
  }
  const upstream = copies.filter((it) => it.isFromUpstream && isSameArtifact(it, declared))
  return upstream.length > 0 && !upstream.some(({ version }) => version === declared.version)
}

/**
 * Collects an archive's identities under rule 1. Of an artifact's stored versions with the same
 * bytes, at most one is added, and an upstream's version takes precedence.
 */
function identitiesOf(
  declared: readonly Gav[],
  copies: readonly StoredCopy[],
  position: ArchivePosition,
): Identity[] {
  const { own, chain, isFromUpstream } = position
  const name = chain.at(-1) ?? ''
  const named = own ?? findByFileName(declared, name)
  const isNamed = (copy: StoredCopy) => named !== undefined && formatGav(copy) === formatGav(named)
  const identities: Identity[] = []
  if (named !== undefined) {
    const namedCopies = copies.filter(isNamed)
    const contentEvidence = namedCopies.length > 0 ? 'checksum' : 'pom.properties'
    const evidence = own ? 'itself' : contentEvidence
    identities.push({
      ...named,
      evidence,
      isFromUpstream: isFromUpstream || namedCopies.some((it) => it.isFromUpstream),
    })
  }
  for (const versions of Map.groupBy(copies, artifactDirectoryOf).values()) {
    const upstream = versions.filter((it) => it.isFromUpstream)
    const candidates =
      upstream.length > 0 ? upstream : versions.filter((it) => !isSameArtifact(it, own))
    const copy = findByFileName(candidates, name) ?? candidates[0]
    if (copy && !candidates.some(isNamed)) identities.push({ ...copy, evidence: 'checksum' })
  }
  return identities
}

/** Returns the archive's packages that belong to none of its identities. */
function foreignPackages(
  { packages = [], startClass }: Archive,
  identities: readonly Identity[],
): string[] {
  const own = new Set(
    identities.flatMap((it) => ownPackages(it, packages, it.isFromUpstream === true)),
  )
  const roots = startClass === undefined ? [] : [BOOT_LAUNCHER, rootOf(startClass)]
  return packages.filter((name) => !own.has(name) && !roots.some((root) => isWithin(name, root)))
}

/**
 * Truncates packages to one level below the organisation, and limits their number, because each
 * package gets its own entry in the index.
 */
function shortenPackages(packages: readonly string[]): string[] {
  return [...new Set(packages.map((name) => shortPackage(name, 1)))].slice(0, PACKAGES_NAMED_MAX)
}
