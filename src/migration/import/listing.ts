import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { badUsage, type Failure, refused } from '../../client/failure.ts'
import { netrcAuthorization } from '../../client/netrc.ts'
import { encodePath, METADATA_FILE } from '../../maven/index.ts'
import { CATALOGS, type Cataloged, itemsOf, mirrorsIn, REPOSILITE_SETTINGS } from './catalog.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import { hasAssets, type NexusRepository } from './nexus-assets.ts'
import { RemoteServer } from './remote-server.ts'
import type { LeftOut, Opened, Origin, Summary } from './source.ts'
import type { Position } from './tree.ts'

/**
 * Where a directory is listed, and where its files are: Nexus has two addresses for them. A file
 * has only the second.
 */
type At = {
  readonly listing: string
  readonly files: string
  readonly depth: number
  /** The listing is Reposilite's JSON. */
  readonly isDetails?: boolean
  /** A request for metadata would make the server ask its upstreams for that name. */
  readonly skipsMetadata?: boolean
}

type Repositories = {
  readonly positions: readonly Position<At>[]
  readonly leftOut: readonly LeftOut[]
  /** Raw repositories that were not asked for. */
  readonly others: readonly string[]
}

/** No group is nested deeper, but some servers show a directory in itself for ever. */
const DEPTH_MAX = 50

/** The files below a server's address, found by the links in its listings. */
export class ListingTree implements FileTree<At> {
  readonly root: Child<At>
  readonly remote: RemoteServer

  readonly #catalog: readonly Cataloged[]

  private constructor(remote: RemoteServer, root: Child<At>, catalog: readonly Cataloged[]) {
    this.remote = remote
    this.root = root
    this.#catalog = catalog
  }

  static async open(
    from: string,
    env: Readonly<Record<string, string | undefined>>,
    signedIn?: RemoteServer,
  ): Promise<Result<ListingTree, Failure>> {
    const url = URL.parse(from)
    if (url === null || url.search !== '' || url.username !== '') {
      return err(badUsage('the URL must be a plain address, without credentials or a query', LOGIN))
    }
    const address = url.href.replace(/\/*$/, '/')
    const remote = signedIn ?? new RemoteServer(await netrcAuthorization(url.hostname, env), env)
    try {
      // The address of a server that has a catalog may lead on to its user interface.
      const catalog = await catalogAt(address, remote)
      const root = catalog.length > 0 ? rootAt(address) : await directoryAt(address, remote)
      return ok(new ListingTree(remote, root, catalog))
    } catch (error) {
      return err(refused(`${address}: ${errorMessage(error)}`, LOGIN))
    }
  }

  /**
   * The repositories that the server itself lists, or the `wanted` ones of them. Undefined when the
   * address is that of one repository.
   */
  async repositories(wanted?: readonly string[]): Promise<Repositories | undefined> {
    const found = this.#catalog
    if (found.length === 0 && wanted === undefined) return undefined
    const rootUrl = this.root.at.files
    const positions: Position<At>[] = []
    const leftOut = (wanted ?? [])
      .filter((name) => !found.some((each) => each.name === name))
      .map((name) => ({
        place: name,
        why: `the repository does not exist on ${rootUrl}, or is not visible to this account`,
      }))
    const settings = found[0]?.details && this.remote.read(rootUrl + REPOSILITE_SETTINGS)
    const mirrors = mirrorsIn(settings ? await settings.catch(() => undefined) : undefined)
    for (const { name, path, origin, plainFormat, details } of found) {
      if (!(wanted?.includes(name) ?? plainFormat === undefined)) continue
      const skipsMetadata = mirrors.get(name)?.length !== 0
      try {
        const ofReposilite = { listing: rootUrl + details, isDetails: true, skipsMetadata }
        const known =
          plainFormat === 'raw' ? { listing: browseUrl(rootUrl, name) } : details && ofReposilite
        const directory = known
          ? rootAt(rootUrl + path, known)
          : await directoryAt(rootUrl + path, this.remote)
        positions.push({ repository: name, directory, path: [], origin })
      } catch (error) {
        leftOut.push({ place: rootUrl + path, why: errorMessage(error) })
      }
    }
    const others = wanted
      ? []
      : found.filter(({ plainFormat }) => plainFormat).map(({ path }) => rootUrl + path)
    return { positions, leftOut, others }
  }

  /** Undefined unless the position is the root of a repository of Nexus 3. */
  nexusRepositoryAt({ directory: { at }, origin }: Position<At>): NexusRepository | undefined {
    return at.listing === at.files ? undefined : nexusRepositoryAt(at.files, origin)
  }

  async list({ place, at }: Child<At>): Promise<Listed<At>> {
    const leftOut: LeftOut[] = []
    const directories = new Map<string, Child<At>>()
    const files = new Map<string, Child<At>>()
    try {
      const body = await this.remote.read(at.listing)
      if (body.includes('There may be additional items to display')) {
        leftOut.push({
          place,
          why: 'Nexus returns an incomplete listing: import a copy of its blob store instead',
        })
      }
      for (const child of at.isDetails ? inDetails(body, place, at) : inPage(body, place, at)) {
        if (child.place.endsWith('/')) directories.set(child.name, child)
        else files.set(child.name, child)
      }
    } catch (error) {
      leftOut.push({ place, why: errorMessage(error) })
    }
    if (at.depth === DEPTH_MAX) {
      leftOut.push({
        place,
        why: `subdirectories more than ${DEPTH_MAX} levels deep are skipped`,
      })
      directories.clear()
    }
    return { directories: sorted(directories), files: sorted(files), leftOut }
  }

  async read({ at }: Child<At>, bytesMax: number): Promise<Uint8Array | undefined> {
    try {
      const bytes = await this.remote.read(at.files)
      return bytes.length > bytesMax ? undefined : bytes
    } catch {
      return undefined
    }
  }

  open({ at }: Child<At>): Promise<Opened> {
    return this.remote.open(at.files)
  }

  summary({ at }: Child<At>): Promise<Summary> {
    return this.remote.summary(at.files)
  }
}

const LOGIN =
  'If the server requires a password, add this line to ~/.netrc: machine <host> login <name> password <password>'

const NEXUS_LISTING = /\/service\/rest\/repository\/browse\/[^/]+\/$/

/** Empty when the address is not that of a server which lists its repositories. */
async function catalogAt(address: string, remote: RemoteServer): Promise<readonly Cataloged[]> {
  // A proxy would pass these paths on to its upstream.
  if (nexusRepositoryAt(address) !== undefined) return []
  for (const { path, read } of CATALOGS) {
    const { status, body } = await remote.ask(address + path)
    const found = status === 200 ? read(itemsOf(body)) : []
    if (found.length > 0) return found
  }
  return []
}

function nexusRepositoryAt(url: string, origin?: Origin): NexusRepository | undefined {
  const [, rootUrl, name] = /^(.*\/)repository\/([^/]+)\/$/.exec(url) ?? []
  return rootUrl === undefined || name === undefined ? undefined : { name, rootUrl, url, origin }
}

function browseUrl(rootUrl: string, repository: string): string {
  return `${rootUrl}service/rest/repository/browse/${repository}/`
}

function rootAt(address: string, more: Partial<At> = {}): Child<At> {
  return { name: '', place: address, at: { listing: address, files: address, depth: 0, ...more } }
}

/**
 * At the address of a Maven repository Nexus has only a link to its listing. A raw one has its
 * `index.html` there, or nothing.
 */
async function directoryAt(address: string, remote: RemoteServer): Promise<Child<At>> {
  const page = await remote.read(address).then(ok, err)
  const listing = page.ok && linksIn(page.value, address).find((link) => NEXUS_LISTING.test(link))
  if (listing) return rootAt(address, { listing })
  const nexus = nexusRepositoryAt(address)
  if (nexus !== undefined && (await hasAssets(remote, nexus, 'raw'))) {
    return rootAt(address, { listing: browseUrl(nexus.rootUrl, nexus.name) })
  }
  if (!page.ok) throw page.error
  return rootAt(address)
}

function inPage(page: Buffer, around: string, at: At): readonly Child<At>[] {
  return linksIn(page, at.listing).flatMap((link) => childAt(link, around, at) ?? [])
}

function inDetails(details: Buffer, around: string, at: At): readonly Child<At>[] {
  return itemsOf(details).flatMap(({ name, type }) => {
    if (name === undefined || (at.skipsMetadata && name.startsWith(METADATA_FILE))) return []
    const [encoded, slash] = [encodePath(name), type === 'DIRECTORY' ? '/' : '']
    const [listing, files] = [`${at.listing}/${encoded}`, at.files + encoded + slash]
    const below = { ...at, listing, files, depth: at.depth + 1 }
    return { name: name.normalize('NFC'), place: around + name + slash, at: below }
  })
}

/** The absolute addresses of all links, without those that sort a listing. */
function linksIn(page: Buffer, base: string): readonly string[] {
  return [
    ...String(page).matchAll(/<a\s[^>]*?href\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+))/gi),
  ].flatMap(([, double, single, bare]) => {
    const href = (double ?? single ?? bare ?? '').replaceAll('&amp;', '&').replaceAll('&#x27;', "'")
    const url = URL.parse(href, base)
    return url === null || url.search !== '' || url.hash !== '' ? [] : [url.href]
  })
}

/** What a link means in the listing of a directory; undefined when it leads elsewhere. */
function childAt(link: string, around: string, at: At): Child<At> | undefined {
  const base = [at.listing, at.files].find((each) => link.startsWith(each))
  const [, encoded, slash = ''] = /^([^/]+)(\/?)$/.exec(link.slice(base?.length)) ?? []
  if (base === undefined || encoded === undefined) return undefined
  const name = decoded(encoded)
  const [listing = '', files = ''] = [at.listing, at.files].map((each) => each + encoded + slash)
  return { name, place: around + name + slash, at: { listing, files, depth: at.depth + 1 } }
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment).normalize('NFC')
  } catch {
    return segment
  }
}

function sorted(children: ReadonlyMap<string, Child<At>>): readonly Child<At>[] {
  return [...children.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}
