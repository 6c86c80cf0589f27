import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { badUsage, type Failure, refused } from '../../client/failure.ts'
import { netrcAuthorization } from '../../client/netrc.ts'
import { encodePath, METADATA_FILE } from '../../maven/index.ts'
import {
  CATALOGS,
  type CatalogRepository,
  parseCatalogItems,
  parseReposiliteMirrors,
  REPOSILITE_SETTINGS,
} from './catalog.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import { hasAssetsOfFormat, type NexusRepository } from './nexus-assets.ts'
import { RemoteServer } from './remote-server.ts'
import type { LeftOut, Opened, Origin, Summary } from './source.ts'
import type { Position } from './tree.ts'

/**
 * URLs of a directory's listing and of its files, which differ on Nexus. For a file, only `files`
 * is used.
 */
type ListingAddress = {
  readonly listing: string
  readonly files: string
  readonly depth: number
  /** Whether the listing is Reposilite's JSON instead of HTML. */
  readonly isDetails?: boolean
  /**
   * Whether to skip metadata, because requesting it would leak the name to the server's upstreams.
   */
  readonly skipsMetadata?: boolean
}

type Repositories = {
  readonly positions: readonly Position<ListingAddress>[]
  readonly leftOut: readonly LeftOut[]
  /**
   * URLs of the raw and generic repositories, which are not copied by default. Empty if specific
   * repositories were requested.
   */
  readonly others: readonly string[]
}

/**
 * Maximum directory depth. No groupId is deeper, but some servers list a directory inside itself.
 */
const DEPTH_MAX = 50

/** A file tree on an HTTP server, discovered by following the links in directory listings. */
export class ListingTree implements FileTree<ListingAddress> {
  readonly root: Child<ListingAddress>
  readonly remote: RemoteServer

  readonly #catalog: readonly CatalogRepository[]

  private constructor(
    remote: RemoteServer,
    root: Child<ListingAddress>,
    catalog: readonly CatalogRepository[],
  ) {
    this.remote = remote
    this.root = root
    this.#catalog = catalog
  }

  static async open(
    from: string,
    env: Readonly<Record<string, string | undefined>>,
    authenticatedRemote?: RemoteServer,
  ): Promise<Result<ListingTree, Failure>> {
    const url = URL.parse(from)
    if (url === null || url.search !== '' || url.username !== '') {
      return err(
        badUsage('the URL must be a plain address, without credentials or a query', LOGIN_HINT),
      )
    }
    const address = url.href.replace(/\/*$/, '/')
    const remote =
      authenticatedRemote ?? new RemoteServer(await netrcAuthorization(url.hostname, env), env)
    try {
      // Check for a catalog first, because such a server's base URL may redirect to its web UI.
      const catalog = await fetchCatalog(address, remote)
      const root = catalog.length > 0 ? rootAt(address) : await findRootDirectory(address, remote)
      return ok(new ListingTree(remote, root, catalog))
    } catch (error) {
      return err(refused(`${address}: ${errorMessage(error)}`, LOGIN_HINT))
    }
  }

  /**
   * Returns the repositories in the server's catalog, limited to `wanted` if given. Returns
   * undefined if the URL points to a single repository.
   */
  async repositories(wanted?: readonly string[]): Promise<Repositories | undefined> {
    const catalog = this.#catalog
    if (catalog.length === 0 && wanted === undefined) return undefined
    const rootUrl = this.root.at.files
    const positions: Position<ListingAddress>[] = []
    const leftOut = (wanted ?? [])
      .filter((name) => !catalog.some((each) => each.name === name))
      .map((name) => ({
        place: name,
        why: `the repository does not exist on ${rootUrl}, or is not visible to this account`,
      }))
    const isReposilite = catalog[0]?.details !== undefined
    const settings = isReposilite
      ? await this.remote.read(rootUrl + REPOSILITE_SETTINGS).catch(() => undefined)
      : undefined
    const mirrors = parseReposiliteMirrors(settings)
    for (const { name, path, origin, plainFormat, details } of catalog) {
      const isWanted = wanted === undefined ? plainFormat === undefined : wanted.includes(name)
      if (!isWanted) continue
      // Metadata is requested only from a repository that is known to have no mirrors.
      const skipsMetadata = mirrors.get(name)?.length !== 0
      try {
        const url = rootUrl + path
        let directory: Child<ListingAddress>
        if (plainFormat === 'raw') {
          directory = rootAt(url, { listing: browseUrl(rootUrl, name) })
        } else if (details) {
          directory = rootAt(url, { listing: rootUrl + details, isDetails: true, skipsMetadata })
        } else {
          directory = await findRootDirectory(url, this.remote)
        }
        positions.push({ repository: name, directory, path: [], origin })
      } catch (error) {
        leftOut.push({ place: rootUrl + path, why: errorMessage(error) })
      }
    }
    const others = wanted
      ? []
      : catalog.filter(({ plainFormat }) => plainFormat).map(({ path }) => rootUrl + path)
    return { positions, leftOut, others }
  }

  /** Returns the Nexus 3 repository whose root is the position, if any. */
  nexusRepositoryAt({
    directory: { at },
    origin,
  }: Position<ListingAddress>): NexusRepository | undefined {
    return at.listing === at.files ? undefined : nexusRepositoryAt(at.files, origin)
  }

  async list({ place, at }: Child<ListingAddress>): Promise<Listed<ListingAddress>> {
    const leftOut: LeftOut[] = []
    const directories = new Map<string, Child<ListingAddress>>()
    const files = new Map<string, Child<ListingAddress>>()
    try {
      const body = await this.remote.read(at.listing)
      if (body.includes('There may be additional items to display')) {
        leftOut.push({
          place,
          why: 'Nexus returns an incomplete listing: import a copy of its blob store instead',
        })
      }
      const children = at.isDetails
        ? parseJsonListing(body, place, at)
        : parseHtmlListing(body, place, at)
      for (const child of children) {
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
    return { directories: sortedByName(directories), files: sortedByName(files), leftOut }
  }

  async read({ at }: Child<ListingAddress>, bytesMax: number): Promise<Uint8Array | undefined> {
    try {
      const bytes = await this.remote.read(at.files)
      return bytes.length > bytesMax ? undefined : bytes
    } catch {
      return undefined
    }
  }

  open({ at }: Child<ListingAddress>): Promise<Opened> {
    return this.remote.open(at.files)
  }

  summary({ at }: Child<ListingAddress>): Promise<Summary> {
    return this.remote.summary(at.files)
  }
}

const LOGIN_HINT =
  'If the server requires a password, add this line to ~/.netrc: machine <host> login <name> password <password>'

const NEXUS_LISTING = /\/service\/rest\/repository\/browse\/[^/]+\/$/

/**
 * Returns the repositories in the catalog at `address`, or an empty list if there is no catalog.
 */
async function fetchCatalog(
  address: string,
  remote: RemoteServer,
): Promise<readonly CatalogRepository[]> {
  // Do not probe inside a repository: a proxy would forward the requests to its upstream.
  if (nexusRepositoryAt(address) !== undefined) return []
  for (const { path, read } of CATALOGS) {
    const { status, body } = await remote.request(address + path)
    const repositories = status === 200 ? read(parseCatalogItems(body)) : []
    if (repositories.length > 0) return repositories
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

function rootAt(address: string, overrides: Partial<ListingAddress> = {}): Child<ListingAddress> {
  return {
    name: '',
    place: address,
    at: { listing: address, files: address, depth: 0, ...overrides },
  }
}

/**
 * Returns the root directory at `address`. Nexus lists files at a separate URL: a Maven
 * repository's own URL only links to that listing, and a raw repository's URL serves its
 * `index.html` or nothing.
 */
async function findRootDirectory(
  address: string,
  remote: RemoteServer,
): Promise<Child<ListingAddress>> {
  const page = await remote.read(address).then(ok, err)
  const listing =
    page.ok && parseLinks(page.value, address).find((link) => NEXUS_LISTING.test(link))
  if (listing) return rootAt(address, { listing })
  const nexus = nexusRepositoryAt(address)
  if (nexus !== undefined && (await hasAssetsOfFormat(remote, nexus, 'raw'))) {
    return rootAt(address, { listing: browseUrl(nexus.rootUrl, nexus.name) })
  }
  if (!page.ok) throw page.error
  return rootAt(address)
}

function parseHtmlListing(
  page: Buffer,
  parentPlace: string,
  at: ListingAddress,
): readonly Child<ListingAddress>[] {
  return parseLinks(page, at.listing).flatMap((link) => linkToChild(link, parentPlace, at) ?? [])
}

function parseJsonListing(
  details: Buffer,
  parentPlace: string,
  at: ListingAddress,
): readonly Child<ListingAddress>[] {
  return parseCatalogItems(details).flatMap(({ name, type }) => {
    if (name === undefined || (at.skipsMetadata && name.startsWith(METADATA_FILE))) return []
    const encoded = encodePath(name)
    const slash = type === 'DIRECTORY' ? '/' : ''
    const listing = `${at.listing}/${encoded}`
    const files = at.files + encoded + slash
    const below = { ...at, listing, files, depth: at.depth + 1 }
    return { name: name.normalize('NFC'), place: parentPlace + name + slash, at: below }
  })
}

/**
 * Returns the absolute URLs of a page's links, except links with a query or fragment (sort links).
 */
function parseLinks(page: Buffer, base: string): readonly string[] {
  const anchors = String(page).matchAll(/<a\s[^>]*?href\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+))/gi)
  return [...anchors].flatMap(([, double, single, bare]) => {
    const escaped = double ?? single ?? bare ?? ''
    const url = URL.parse(escaped.replaceAll('&amp;', '&').replaceAll('&#x27;', "'"), base)
    if (url === null || url.search !== '' || url.hash !== '') return []
    return [url.href]
  })
}

/**
 * Converts a link in a listing to a directory entry. Returns undefined if the link does not point
 * to a direct child.
 */
function linkToChild(
  link: string,
  parentPlace: string,
  at: ListingAddress,
): Child<ListingAddress> | undefined {
  const base = [at.listing, at.files].find((each) => link.startsWith(each))
  if (base === undefined) return undefined
  const [, encoded, slash = ''] = /^([^/]+)(\/?)$/.exec(link.slice(base.length)) ?? []
  if (encoded === undefined) return undefined
  const name = decodeSegment(encoded)
  const listing = at.listing + encoded + slash
  const files = at.files + encoded + slash
  return { name, place: parentPlace + name + slash, at: { listing, files, depth: at.depth + 1 } }
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment).normalize('NFC')
  } catch {
    return segment
  }
}

function sortedByName(
  children: ReadonlyMap<string, Child<ListingAddress>>,
): readonly Child<ListingAddress>[] {
  return [...children.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}
