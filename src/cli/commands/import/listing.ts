import { err, ok, type Result } from '../../../base/result.ts'
import { loginFor } from '../../client/netrc.ts'
import { badUsage, type Failure, refused } from '../../output/failure.ts'
import { CATALOGS, type Cataloged, itemsOf } from './catalog.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import type { NexusRepository } from './nexus-assets.ts'
import { RemoteServer, reasonIn } from './remote-server.ts'
import type { LeftOut, Opened, Summary } from './source.ts'
import type { Position } from './tree.ts'

/**
 * Where a directory is listed, and where its files are: Nexus has two addresses for them. A file
 * has only the second.
 */
type At = { readonly listing: string; readonly files: string; readonly depth: number }

type Repositories = {
  readonly positions: readonly Position<At>[]
  readonly leftOut: readonly LeftOut[]
}

/** No group is nested deeper, but some servers show a directory in itself for ever. */
const DEPTH_MAX = 50

/** The files below a server's address, found by the links in its listings. */
export class ListingTree implements FileTree<At> {
  readonly root: Child<At>
  readonly remote: RemoteServer

  private constructor(remote: RemoteServer, root: Child<At>) {
    this.remote = remote
    this.root = root
  }

  static async open(
    from: string,
    env: Readonly<Record<string, string | undefined>>,
    authorization?: string,
  ): Promise<Result<ListingTree, Failure>> {
    const url = URL.parse(from)
    if (url === null || url.search !== '' || url.username !== '') {
      return err(badUsage('the URL may contain only an address', LOGIN))
    }
    const address = url.href.replace(/\/*$/, '/')
    const remote = new RemoteServer(authorization ?? (await loginFor(url.hostname, env)))
    try {
      return ok(new ListingTree(remote, await directoryAt(address, remote)))
    } catch (error) {
      return err(refused(`${address}: ${reasonIn(error)}`, LOGIN))
    }
  }

  /**
   * The repositories that the server itself lists, or the `wanted` ones of them. Undefined when the
   * address is that of one repository.
   */
  async repositories(wanted?: readonly string[]): Promise<Repositories | undefined> {
    const found = await this.#catalog()
    if (found.length === 0 && wanted === undefined) return undefined
    const rootUrl = this.root.at.files
    const positions: Position<At>[] = []
    const leftOut = (wanted ?? [])
      .filter((name) => !found.some((each) => each.name === name))
      .map((name) => ({ place: name, why: `${rootUrl} shows this account no such repository` }))
    for (const { name, path, origin } of found) {
      if (wanted?.includes(name) === false) continue
      try {
        const directory = await directoryAt(rootUrl + path, this.remote)
        positions.push({ repository: name, directory, path: [], origin })
      } catch (error) {
        leftOut.push({ place: rootUrl + path, why: reasonIn(error) })
      }
    }
    return { positions, leftOut }
  }

  /** Undefined unless the position is the root of a repository of Nexus 3. */
  nexusRepositoryAt({ directory: { at }, origin }: Position<At>): NexusRepository | undefined {
    const [, rootUrl, name] = /^(.*\/)repository\/([^/]+)\/$/.exec(at.files) ?? []
    if (rootUrl === undefined || name === undefined || at.listing === at.files) return undefined
    return { name, rootUrl, url: at.files, origin }
  }

  async #catalog(): Promise<readonly Cataloged[]> {
    for (const { path, read } of CATALOGS) {
      const at = { ...this.root.at, files: this.root.at.files + path }
      const found = read(itemsOf(await this.read({ ...this.root, at }, CATALOG_BYTES_MAX)))
      if (found.length > 0) return found
    }
    return []
  }

  async list({ place, at }: Child<At>): Promise<Listed<At>> {
    const leftOut: LeftOut[] = []
    const directories = new Map<string, Child<At>>()
    const files = new Map<string, Child<At>>()
    try {
      const body = String(await this.remote.read(at.listing))
      if (/There may be additional items to display/.test(body)) {
        leftOut.push({ place, why: 'Nexus does not list all of it: copy its blob store instead' })
      }
      for (const link of linksIn(body, at.listing)) {
        const child = childAt(link, place, at)
        if (child === undefined) continue
        if (link.endsWith('/')) directories.set(child.name, child)
        else files.set(child.name, child)
      }
    } catch (error) {
      leftOut.push({ place, why: reasonIn(error) })
    }
    if (at.depth === DEPTH_MAX) {
      leftOut.push({ place, why: `it is below ${DEPTH_MAX} other directories` })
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

/** A server with thousands of repositories lists them in less. */
const CATALOG_BYTES_MAX = 16 * 1_024 * 1_024

const LOGIN =
  'If it wants a password, write it into ~/.netrc: machine <host> login <name> password <password>'

const NEXUS_LISTING = /\/service\/rest\/repository\/browse\/[^/]+\/$/

/** At the address of a repository Nexus has only a link to its listing. */
async function directoryAt(address: string, remote: RemoteServer): Promise<Child<At>> {
  const links = linksIn(String(await remote.read(address)), address)
  const listing = links.find((link) => NEXUS_LISTING.test(link)) ?? address
  return { name: '', place: address, at: { listing, files: address, depth: 0 } }
}

/** The absolute addresses of all links, without those that sort a listing. */
function linksIn(html: string, base: string): readonly string[] {
  return [...html.matchAll(/<a\s[^>]*?href\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+))/gi)].flatMap(
    ([, double, single, bare]) => {
      const href = (double ?? single ?? bare ?? '')
        .replaceAll('&amp;', '&')
        .replaceAll('&#x27;', "'")
      const url = URL.parse(href, base)
      return url === null || url.search !== '' || url.hash !== '' ? [] : [url.href]
    },
  )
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
