/**
 * Finds the POMs and jars that an upgrade brings, and decides which of them a proxy may fetch. A
 * request for an internal name would reveal it, and an answer could pass for the real library.
 */

import { parseDeclaredPom } from '../../dependencies/declared-pom.ts'
import type { EffectivePom } from '../../dependencies/effective-poms.ts'
import type { PomSource, Withheld } from '../../dependencies/pom-source.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { artifactDirectoryOf, type Ids } from '../../model/artifact-ids.ts'
import { type Coordinates, formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { METADATA_FILE, parseLayout } from '../../model/layout.ts'
import { organisationOf } from '../../model/organisation.ts'
import { blockOnFile, fileOfKind, type VersionFile } from '../../read/stored-versions.ts'
import { withPublicUpstreams } from '../../repositories/public-proxies.ts'
import type { Member } from '../../repositories/repository.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import { readEmbeddedPom } from '../archive.ts'
import type { Pause } from '../classes/steps.ts'
import { VisibleFiles } from '../visible-files.ts'

/** More than the subgroups that sort before the first artifact of `org.springframework`. */
const GROUP_ENTRIES_MAX = 100

/** Its methods reject with `ReadFailure`. */
export class LibraryFiles implements PomSource {
  /** The size of the POMs that were read, which their readers keep in parsed form. */
  readBytes = 0
  readonly #chosen: VisibleFiles
  readonly #all: VisibleFiles
  /** As in an advisory check, a team may use the stored POMs of public upstreams. */
  readonly #withPublic: VisibleFiles
  readonly #pause: Pause
  readonly #isInternal: (organisation: string) => boolean
  readonly #upstreamPoms = new Set<string>()
  readonly #upstreamNames = new Set<string>()

  constructor(files: VisibleFiles, pause: Pause, isInternal: (organisation: string) => boolean) {
    const { parts, scope } = files
    this.#chosen = files
    this.#all = files.everywhere()
    this.#withPublic = new VisibleFiles(
      parts,
      withPublicUpstreams(parts.repositories, scope.principal),
    )
    this.#pause = pause
    this.#isInternal = isInternal
  }

  /** Finds a file, first in the request's repository. The file may be blocked. */
  async find(wanted: Coordinates): Promise<VersionFile | undefined> {
    const { extension, classifier } = wanted
    const findIn = async (files: VisibleFiles) =>
      fileOfKind(await files.stored(wanted), extension, classifier)
    const stored =
      (await findIn(this.#chosen)) ??
      (await findIn(extension === 'pom' ? this.#withPublic : this.#all))
    if (stored !== undefined) return stored
    const fetched = await this.#all.find(wanted, await this.#proxiesFor(wanted))
    return fetched && findIn(this.#all)
  }

  async pom(gav: Gav): Promise<Uint8Array | Withheld | undefined> {
    const { store, repositories } = this.#all.parts
    await this.#pause()
    const found = await orRefusal(this.find({ ...gav, extension: 'pom' }))
    if (!found.ok) return { reason: found.error.detail.replace(/\.$/, '') }
    const file = found.value
    if (file === undefined) return undefined
    const bytes = orThrow(await readDescriptor(store, file))
    if (bytes === undefined) return { reason: 'its POM is damaged or too large' }
    this.readBytes += bytes.length
    if (repositories.proxies().some(({ name }) => name === file.repository)) {
      this.#upstreamPoms.add(formatGav(gav))
      const pom = parseDeclaredPom(bytes)
      if (pom.ok) this.#allow([pom.value.parent, ...pom.value.managed])
    }
    return bytes
  }

  async embeddedPom(gav: Gav): Promise<Uint8Array | undefined> {
    const jar = fileOfKind(await this.#all.stored(gav), 'jar')
    if (jar === undefined || blockOnFile(this.#all.parts.policy, jar)) return undefined
    return readEmbeddedPom(await this.#all.open(jar), gav)
  }

  /** Learns the names in an upstream's POM. A company's parent or BOM could have added its own. */
  noteEffective({ sources, dependencies, relocation }: EffectivePom): void {
    const isUpstream = [...sources].every((name) => this.#upstreamPoms.has(name))
    if (isUpstream) this.#allow([relocation, ...dependencies])
  }

  async versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    const ids = { groupId, artifactId }
    const directory = artifactDirectoryOf(ids)
    const layout = parseLayout(`${directory}/${METADATA_FILE}`)
    if (layout.kind !== 'metadata') return []
    const hosted = this.#all.scope.membersFor(directory).filter(({ type }) => type === 'hosted')
    const members = [...hosted, ...(await this.#proxiesFor(ids))]
    const group = { type: 'group', name: 'public', members } as const
    const listed = await this.#all.parts.reader.listedVersions(group, layout)
    return listed.ok ? listed.value : []
  }

  #allow(names: readonly (Ids | undefined)[]): void {
    for (const ids of names) if (ids) this.#upstreamNames.add(formatGa(ids))
  }

  async #proxiesFor(ids: Ids): Promise<Member[]> {
    if (this.#isInternal(organisationOf(ids.groupId))) return []
    const { scope } = this.#all
    const proxies = scope.membersFor(artifactDirectoryOf(ids)).filter((it) => it.type === 'proxy')
    if (this.#upstreamNames.has(formatGa(ids))) return proxies
    const holders: Member[] = []
    for (const proxy of proxies) {
      if (await this.#holdsGroup(proxy, ids)) holders.push(proxy)
    }
    return holders
  }

  /** A directory is not enough, since it may only lead to a longer groupId. */
  async #holdsGroup(proxy: Member, { groupId, artifactId: wanted }: Ids): Promise<boolean> {
    const { tree, reader } = this.#all.parts
    const directory = groupId.replaceAll('.', '/')
    const names = orThrow(await tree.directories(proxy.name, directory, GROUP_ENTRIES_MAX))
    for (const artifactId of [wanted, ...names]) {
      const versions = await reader.versions(proxy, { groupId, artifactId }, 'any')
      if (versions.ok && versions.value.length > 0) return true
    }
    return false
  }
}
