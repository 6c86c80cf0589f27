/**
 * Says which libraries an archive is and has, be it stored, nested, needed, running or local.
 *
 * Rule 1: coordinates, checksum, `pom.properties` and SBOMs all add identities. Advisories know
 * only one of the names under which the same bytes are stored.
 * Rule 2: only an upstream's copy overrules `pom.properties`, and only in the version of the same
 * artifact. Otherwise whoever may deploy could clear a flawed jar by storing it as a fixed version.
 * Rule 3: classes that belong to none of these identities are a gap.
 */
import type { Evidence, Inventory } from '../../../api-types/contents.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import { fileOfKind } from '../../read/stored-versions.ts'
import { joinPlaces, type Placed } from './analysis.ts'
import type { AnalysisDraft } from './analysis-draft.ts'
import type { Inventories } from './inventories.ts'
import {
  isFileOf,
  isIndexable,
  isSameArtifact,
  organisationOf,
  ownAmong,
  parseFileName,
  parseGav,
  shortPackage,
} from './names.ts'
import { isNamedAfter, isWithin, ownPackages } from './packages.ts'
import type { Copy, StoredLibraries } from './stored-libraries.ts'

export type IdentifierParts = {
  readonly libraries: StoredLibraries
  readonly inventories: Inventories
}

/** Where an archive is: what leads to it, and who may know that. */
export type Position = Placed<{
  readonly chain: readonly string[]
  /** The coordinates under which it is stored or needed. */
  readonly own?: Gav | undefined
  readonly isFromUpstream?: boolean
  /** Libraries whose classes its build may have copied into it. */
  readonly builtWith?: readonly Gav[]
}>

type Archive = Inventory['archives'][number]

/** What an archive is as a whole. */
type Identity = Placed<
  Gav & { readonly evidence: Evidence; readonly isFromUpstream?: boolean | undefined }
>

/** The plugin of Spring Boot writes its launcher and these tools itself, so no build fetches them. */
const BOOT = 'org.springframework.boot'
const BOOT_TOOLS = ['spring-boot-jarmode-layertools', 'spring-boot-jarmode-tools']
const BOOT_LAUNCHER = `${BOOT}.loader`

/** Such a jar may be a library although it has no classes, as a WebJar is. */
const LIBRARY_FILE = /(?<!-(?:sources|javadoc))\.jar$/i

/** With this limit one unidentified jar fits into a value of the map. */
const PACKAGES_NAMED_MAX = 500

export class Identifier {
  readonly #parts: IdentifierParts
  readonly #draft: AnalysisDraft
  readonly #expected: Placed<Gav>[]

  /** `expected` are the dependencies and listed components, which tell the group of a named jar. */
  constructor(parts: IdentifierParts, draft: AnalysisDraft, expected: readonly Placed<Gav>[]) {
    this.#parts = parts
    this.#draft = draft
    this.#expected = [...expected]
  }

  /** Adds a file with all archives and gaps in it. Rejects with `ReadFailure`. */
  async addFile(inventory: Inventory, position: Position): Promise<void> {
    const { chain: above, places } = position
    for (const [at, gap] of inventory.gaps.entries()) {
      const weight = inventory.isAborted && at === 0 ? 'aborted' : undefined
      this.#draft.addGap({ text: [...above.slice(-1), gap].join(' → '), places, weight })
    }
    for (const archive of inventory.archives) {
      const chain = [...above, inventory.name, ...archive.path]
      const isNested = archive.path.length > 0
      // Unrelated projects have equal jars when these are empty.
      const hasCode = inventory.archives.length > 1 || inventory.packages.length > 0
      const sha1 = isNested ? archive.sha1 : hasCode ? inventory.sha1 : undefined
      const copies = sha1 === undefined ? [] : await this.#parts.libraries.copiesOf(sha1)
      await this.#addArchive(
        { ...archive, sha1 },
        copies,
        isNested ? { chain, places } : { ...position, chain },
      )
    }
  }

  async #addArchive(archive: Archive, copies: readonly Copy[], position: Position): Promise<void> {
    const { chain, places, own, builtWith = [] } = position
    const declared = archive.declared
      .map(parseGav)
      .filter((it) => !isOverruled(it, copies, position))
    const identities = identitiesOf(declared, copies, position)
    if (identities.length === 0) identities.push(...this.#byFileName(archive, chain.at(-1) ?? ''))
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
    const unknown = await this.#unexplained(foreignPackages(archive, identities), [
      ...shaded,
      ...listed,
      ...builtWith,
    ])
    const isAnonymous = own === undefined && identities.length === 0
    if (!(isAnonymous && this.#addAnonymous(archive, unknown, position)))
      this.#addClasses(unknown, position)
  }

  /** A dependency or an SBOM tells the group of a jar that has the artifactId in its name. */
  #byFileName({ path }: Archive, name: string): Identity[] {
    if (path.length === 0) return []
    const suggested = parseFileName(name)
    if (suggested && BOOT_TOOLS.includes(suggested.artifactId)) {
      return [{ groupId: BOOT, ...suggested, evidence: 'file-name' }]
    }
    if (suggested) this.#draft.addAwaited(`${suggested.artifactId}:${suggested.version}`)
    const named = this.#expected.filter(({ artifactId }) => name.includes(artifactId))
    const exact = named.filter((it) => isFileOf(it, name))
    const similar = named.filter((it) => it.artifactId === suggested?.artifactId)
    const [first, ...others] =
      exact.length > 0 ? exact : similar.map((it) => ({ ...it, ...suggested }))
    if (first === undefined || others.some(({ groupId }) => groupId !== first.groupId)) return []
    return [{ ...first, evidence: 'file-name' }]
  }

  /** The packages that none of the libraries has in its own jar, or else in its name. */
  async #unexplained(packages: readonly string[], libraries: readonly Gav[]) {
    let rest = packages
    const absent: Gav[] = []
    for (const library of libraries.filter(isIndexable)) {
      if (rest.length === 0) break
      const own = await storedPackages(this.#parts, library)
      if (own === undefined) absent.push(library)
      rest = rest.filter((name) => !(own?.has(name) ?? isNamedAfter(library, name)))
    }
    for (const it of rest.length > 0 ? absent : [])
      this.#draft.addAwaited(`${it.artifactId}:${it.version}`)
    return rest
  }

  /** Notes an archive without an identity, if it may be a library. Returns whether it did. */
  #addAnonymous(
    archive: Archive,
    unknown: readonly string[],
    { chain, places }: Position,
  ): boolean {
    const name = chain.at(-1) ?? ''
    const suggested = parseFileName(name)
    const isNamedJar = suggested !== undefined && LIBRARY_FILE.test(name) && archive.path.length > 0
    if (unknown.length === 0 && !isNamedJar) return false
    this.#draft.addUnidentified({
      chain,
      sha1: archive.sha1,
      ...suggested,
      packages: shortened(unknown),
      places,
    })
    return true
  }

  #addClasses(unknown: readonly string[], { chain, places }: Position): void {
    for (const [organisation, all] of Map.groupBy(unknown, organisationOf)) {
      this.#draft.addUnidentified({
        chain: [...chain, `classes in ${organisation}`],
        packages: shortened(all),
        places,
      })
    }
  }
}

/** The packages that a library has of its own. Undefined when its jar is not here. */
export async function storedPackages(
  { libraries, inventories }: IdentifierParts,
  library: Gav,
): Promise<ReadonlySet<string> | undefined> {
  const jar = fileOfKind(await libraries.files(library), 'jar')
  if (jar === undefined) return undefined
  const { archives } = await inventories.of(inventories.archiveOf(jar))
  return new Set(ownPackages(library, archives[0]?.packages ?? [], libraries.isFromUpstream(jar)))
}

/** Rule 2. A file's own coordinates may also add a qualifier, as in `12.8.2.jre11`. */
function isOverruled(
  declared: Gav,
  copies: readonly Copy[],
  { own, isFromUpstream }: Position,
): boolean {
  if (own !== undefined && isSameArtifact(declared, own)) {
    const version = baseVersionOf(declared.version).replace(/-SNAPSHOT$/, '')
    const isQualified =
      own.version.startsWith(version) && /^(?:$|[.-][a-z])/i.test(own.version.slice(version.length))
    if (isFromUpstream || isQualified) return true
  }
  const upstream = copies.filter((it) => it.isFromUpstream && isSameArtifact(it, declared))
  return upstream.length > 0 && !upstream.some(({ version }) => version === declared.version)
}

/** Rule 1. Many versions of an artifact may have the same bytes, and one of them counts. */
function identitiesOf(
  declared: readonly Gav[],
  copies: readonly Copy[],
  position: Position,
): Identity[] {
  const { own, chain, isFromUpstream } = position
  const name = chain.at(-1) ?? ''
  const named = own ?? ownAmong(declared, name)
  const isNamed = (copy: Copy) => named !== undefined && formatGav(copy) === formatGav(named)
  const identities: Identity[] = []
  if (named !== undefined) {
    const same = copies.filter(isNamed)
    const evidence = own ? 'itself' : same.length > 0 ? 'checksum' : 'pom.properties'
    identities.push({
      ...named,
      evidence,
      isFromUpstream: isFromUpstream || same.some((it) => it.isFromUpstream),
    })
  }
  for (const versions of Map.groupBy(copies, artifactDirectoryOf).values()) {
    const upstream = versions.filter((it) => it.isFromUpstream)
    const candidates =
      upstream.length > 0 ? upstream : versions.filter((it) => !isSameArtifact(it, own))
    const copy = ownAmong(candidates, name) ?? candidates[0]
    if (copy && !candidates.some(isNamed)) identities.push({ ...copy, evidence: 'checksum' })
  }
  return identities
}

/** The packages that are not of what the archive is itself. */
function foreignPackages(
  { packages = [], startClass }: Archive,
  identities: readonly Identity[],
): string[] {
  const own = new Set(
    identities.flatMap((it) => ownPackages(it, packages, it.isFromUpstream === true)),
  )
  const roots = startClass === undefined ? [] : [BOOT_LAUNCHER, organisationOf(startClass)]
  return packages.filter((name) => !own.has(name) && !roots.some((root) => isWithin(name, root)))
}

/** Each package gets a posting, so one level below the organisation must do. */
function shortened(packages: readonly string[]): string[] {
  return [...new Set(packages.map((name) => shortPackage(name, 1)))].slice(0, PACKAGES_NAMED_MAX)
}
