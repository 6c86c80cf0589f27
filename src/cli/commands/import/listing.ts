import http from 'node:http'
import https from 'node:https'
import got, { type Got, HTTPError, type Request, type Response } from 'got'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { loginFor } from '../../client/netrc.ts'
import { badUsage, type Failure, refused } from '../../output/failure.ts'
import { CATALOGS, itemsOf } from './catalog.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import type { KnownSum, LeftOut, Opened } from './source.ts'
import type { Position } from './tree.ts'

/**
 * Where a directory is listed, and where its files are: Nexus has two addresses for them. A file
 * has only the second.
 */
type At = { readonly listing: string; readonly files: string; readonly depth: number }

/** The other server has more to do than this. */
const CONNECTIONS_MAX = 6

const TIMEOUT_MS = 60_000

/** Files up to this size come with the first request for them. */
const WHOLE_BYTES_MAX = 256 * 1_024

/** No group is nested deeper, but some servers show a directory in itself for ever. */
const DEPTH_MAX = 50

/** The files below a server's address, found by the links in its listings. */
export class ListingTree implements FileTree<At> {
  readonly root: Child<At>
  readonly #client: Got

  private constructor(client: Got, root: Child<At>) {
    this.#client = client
    this.root = root
  }

  static async open(
    from: string,
    env: Readonly<Record<string, string | undefined>>,
  ): Promise<Result<ListingTree, Failure>> {
    const url = URL.parse(from)
    if (url === null || url.search !== '' || url.username !== '') {
      return err(badUsage('the URL may contain only an address', LOGIN))
    }
    const address = url.href.replace(/\/*$/, '/')
    const client = clientFor(await loginFor(url.hostname, env))
    try {
      return ok(new ListingTree(client, await directoryAt(address, client)))
    } catch (error) {
      return err(refused(`${address}: ${reasonIn(error)}`, LOGIN))
    }
  }

  /**
   * The repositories that the server itself lists; none when its address is that of a repository.
   */
  async repositories(): Promise<readonly Position<At>[]> {
    for (const { path, read } of CATALOGS) {
      const address = this.root.at.files + path
      const document = await this.read(
        { ...this.root, at: { ...this.root.at, files: address } },
        CATALOG_BYTES_MAX,
      )
      const found = read(itemsOf(document))
      if (found.length === 0) continue
      const opened = found.map(async ({ name, path: below, origin }) => {
        const directory = await directoryAt(this.root.at.files + below, this.#client)
        return { repository: name, directory, path: [], origin }
      })
      return Promise.all(opened)
    }
    return []
  }

  async list({ place, at }: Child<At>): Promise<Listed<At>> {
    const leftOut: LeftOut[] = []
    const directories = new Map<string, Child<At>>()
    const files = new Map<string, Child<At>>()
    try {
      const { body } = await this.#client.get(at.listing)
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
      const { rawBody } = await this.#client.get(at.files)
      return rawBody.length > bytesMax ? undefined : rawBody
    } catch {
      return undefined
    }
  }

  async open({ at }: Child<At>): Promise<Opened> {
    const stream = await this.#begin(at.files)
    const { headers } = stream.response as Response
    const sizeBytes = Number(headers['content-length'] ?? Number.NaN)
    const sum = sumIn(headers)
    if (sizeBytes > WHOLE_BYTES_MAX) {
      // It may be there already, or have to wait for its turn.
      stream.destroy()
      return { sizeBytes, sum, bytes: () => this.#bytesOf(at.files) }
    }
    const pieces: Uint8Array[] = []
    for await (const piece of stream) pieces.push(piece)
    const whole = Buffer.concat(pieces)
    return { sizeBytes: whole.length, sum, bytes: () => once(whole) }
  }

  async *#bytesOf(url: string): AsyncGenerator<Uint8Array> {
    yield* (await this.#begin(url)) as AsyncIterable<Buffer>
  }

  /** Resolves when the answer has begun. */
  #begin(url: string): Promise<Request> {
    const stream = this.#client.stream(url, { decompress: false, retry: { limit: 0 } })
    return new Promise((resolve, reject) => {
      stream.once('error', reject)
      stream.once('response', ({ statusCode }: Response) => {
        if (statusCode < 300) resolve(stream)
        else stream.destroy(new Error(moved(statusCode)))
      })
    })
  }
}

/** A server with thousands of repositories lists them in less. */
const CATALOG_BYTES_MAX = 16 * 1_024 * 1_024

const LOGIN =
  'If it wants a password, write it into ~/.netrc: machine <host> login <name> password <password>'

const NEXUS_LISTING = /\/service\/rest\/repository\/browse\/[^/]+\/$/

/** At the address of a repository Nexus has only a link to its listing. */
async function directoryAt(address: string, client: Got): Promise<Child<At>> {
  const links = linksIn((await client.get(address)).body, address)
  const listing = links.find((link) => NEXUS_LISTING.test(link)) ?? address
  return { name: '', place: address, at: { listing, files: address, depth: 0 } }
}

function clientFor(login: string | undefined): Got {
  const agents = { keepAlive: true, maxSockets: CONNECTIONS_MAX }
  return got.extend({
    headers: {
      'user-agent': 'aether-cli',
      ...(login === undefined ? {} : { authorization: login }),
    },
    // Nothing outside of the given address is asked for.
    followRedirect: false,
    timeout: { connect: TIMEOUT_MS, socket: TIMEOUT_MS },
    agent: { http: new http.Agent(agents), https: new https.Agent(agents) },
    hooks: {
      afterResponse: [
        (response) => {
          if (response.statusCode >= 300 && response.statusCode < 400)
            throw new Error(moved(response.statusCode))
          return response
        },
      ],
    },
  })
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

/** In the header that Artifactory and others send, or in the ETag of Nexus. */
function sumIn(headers: Response['headers']): KnownSum | undefined {
  const value =
    String(headers['x-checksum-sha1'] ?? '') ||
    /\{SHA1\{([0-9a-f]+)\}\}/.exec(headers.etag ?? '')?.[1]
  return value && /^[0-9a-f]{40}$/i.test(value) ? { algorithm: 'sha1', value } : undefined
}

function moved(statusCode: number): string {
  return `it is at another address (${statusCode}), which was not followed`
}

function reasonIn(error: unknown): string {
  if (error instanceof HTTPError) return `the server answers ${error.response.statusCode}`
  return errorMessage(error)
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
