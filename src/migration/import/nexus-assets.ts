/** The files of a running Nexus 3, from its API, which has their checksums and their history. */
import * as z from 'zod/mini'
import { concurrently } from '../../base/concurrently.ts'
import { errorMessage } from '../../base/text.ts'
import { checksumExtension, encodePath, METADATA_FILE, parseLayout } from '../../maven/index.ts'
import { BloomFilter } from './bloom-filter.ts'
import { isHousekeepingFile } from './housekeeping-files.ts'
import { REQUESTS_MAX, type RemoteServer, WHOLE_BYTES_MAX } from './remote-server.ts'
import type { Finding, LeftOut, Origin, Source, SourceFile } from './source.ts'
import { Spool } from './spool.ts'

/** A repository of a Nexus. Both addresses end with a slash. */
export type NexusRepository = {
  readonly name: string
  readonly rootUrl: string
  readonly url: string
  readonly origin: Origin
}

/** Older versions lack all but the path. `lastDownloaded` is null for "never". */
const Asset = z.object({
  path: z.string(),
  format: z.nullish(z.string()),
  checksum: z.nullish(z.object({ sha1: z.optional(z.string()) })),
  fileSize: z.nullish(z.number()),
  lastModified: z.nullish(z.string()),
  blobCreated: z.nullish(z.string()),
  lastDownloaded: z.nullish(z.string()),
  uploader: z.nullish(z.string()),
})
type Asset = z.output<typeof Asset>

const Page = z.object({ items: z.array(Asset), continuationToken: z.nullish(z.string()) })

/** `token` asks for this page again. */
type Listed = { readonly assets: readonly Asset[]; readonly token: string | undefined }

/** Whether the server lists the assets of this repository, and with `format` that it has some. */
export async function hasAssets(
  remote: RemoteServer,
  repository: NexusRepository,
  format?: string,
) {
  const { value: first } = await pagesOf(remote, repository).next()
  return 'assets' in first && (format === undefined || first.assets[0]?.format === format)
}

/**
 * Lists all assets into temporary files before the first is copied. That gives their number, puts
 * the metadata last, and reads each last download before our own download replaces it.
 */
export class NexusAssets implements Pick<Source, 'findings' | 'list' | 'findAgain' | 'close'> {
  readonly #lists: readonly AssetList[]
  #count: Promise<number> | undefined

  constructor(remote: RemoteServer, repositories: readonly NexusRepository[]) {
    const paths = new BloomFilter()
    this.#lists = repositories.map((repository) => new AssetList(remote, repository, paths))
  }

  readonly list = (onListed: (files: number) => void): Promise<number> => {
    this.#count ??= this.#listAll(onListed)
    return this.#count
  }

  readonly findings = () => this.#findings(false)

  readonly findAgain = () => this.#findings(true)

  readonly close = (): void => {
    for (const list of this.#lists) list.close()
  }

  async #listAll(onListed: (files: number) => void): Promise<number> {
    let count = 0
    const note = () => {
      count += 1
      onListed(count)
    }
    await concurrently(this.#lists, REQUESTS_MAX, (list) => list.read(note))
    return count
  }

  async *#findings(withNew: boolean): AsyncGenerator<Finding> {
    for (const list of this.#lists) {
      yield* list.findings()
      if (withNew) yield* list.newFindings()
    }
  }
}

/** The assets of one repository. */
class AssetList {
  readonly #remote: RemoteServer
  readonly #repository: NexusRepository
  /** The URLs of all listed files outside Maven's layout. */
  readonly #others: BloomFilter
  readonly #files = new Spool<Asset>()
  readonly #metadata = new Spool<Asset>()
  /** The paths of the checksum files outside Maven's layout. */
  readonly #checksums = new Spool<string>()
  #last: Listed | LeftOut = { assets: [], token: undefined }

  constructor(remote: RemoteServer, repository: NexusRepository, others: BloomFilter) {
    this.#remote = remote
    this.#repository = repository
    this.#others = others
  }

  async read(onListed: () => void): Promise<void> {
    const { url, origin } = this.#repository
    for await (const page of pagesOf(this.#remote, this.#repository)) {
      this.#last = page
      for (const asset of 'assets' in page ? page.assets : []) {
        const path = pathOf(asset)
        const isOther = parseLayout(checksumExtension(path)?.target ?? path).kind === 'other'
        if (isOther) this.#others.add(url + path)
        if (isWanted(asset)) {
          const spool = path.endsWith(METADATA_FILE) ? this.#metadata : this.#files
          spool.add(asset)
          onListed()
        } else if (isOther && typeof origin !== 'object' && !isOfNexus(path)) {
          this.#checksums.add(path)
        }
      }
    }
  }

  async *findings(): AsyncGenerator<Finding> {
    const { url } = this.#repository
    for (const spool of [this.#files, this.#metadata]) {
      for await (const asset of spool.values()) yield fileOf(this.#remote, this.#repository, asset)
    }
    for await (const path of this.#checksums.values()) {
      const target = checksumExtension(path)?.target
      if (this.#others.has(url + target)) continue
      yield {
        place: url + encodePath(path),
        why: `it is a checksum for ${target}, which is missing`,
      }
    }
    if ('why' in this.#last) yield this.#last
  }

  /** Nexus lists assets in the order of their creation, so new ones follow the last page. */
  async *newFindings(): AsyncGenerator<Finding> {
    if ('why' in this.#last) return
    const known = new Set(this.#last.assets.map(({ path }) => path))
    for await (const page of pagesOf(this.#remote, this.#repository, this.#last.token)) {
      if ('why' in page) return yield page
      for (const asset of page.assets.filter((it) => isWanted(it) && !known.has(it.path))) {
        yield fileOf(this.#remote, this.#repository, asset)
      }
    }
  }

  close(): void {
    for (const spool of [this.#files, this.#metadata, this.#checksums]) spool.close()
  }
}

/** A failure is the last page. */
async function* pagesOf(
  remote: RemoteServer,
  { name, rootUrl, url }: NexusRepository,
  first?: string,
): AsyncGenerator<Listed | LeftOut> {
  let token = first
  try {
    do {
      const query = new URLSearchParams({
        repository: name,
        ...(token && { continuationToken: token }),
      })
      const document = await remote.read(`${rootUrl}service/rest/v1/assets?${query}`)
      const page = Page.safeParse(JSON.parse(document.toString())).data
      if (page === undefined) throw new Error('the response is not an asset list')
      yield { assets: page.items, token }
      token = page.continuationToken ?? undefined
    } while (token)
  } catch (error) {
    yield { place: url, why: `the file listing is incomplete: ${errorMessage(error)}` }
  }
}

function pathOf({ path }: Asset): string {
  return path.replace(/^\/+/, '')
}

/** Such as its indexes. */
function isOfNexus(path: string): boolean {
  return isHousekeepingFile(path.split('/')[0] ?? '')
}

/** This server makes its own checksums and indexes. */
function isWanted(asset: Asset): boolean {
  return checksumExtension(asset.path) === undefined && !isOfNexus(pathOf(asset))
}

function fileOf(remote: RemoteServer, repository: NexusRepository, asset: Asset): SourceFile {
  const { name, origin } = repository
  const given = pathOf(asset)
  const url = repository.url + encodePath(given)
  const sizeBytes = asset.fileSize ?? 0
  // Metadata changes with each deploy, and a proxy refreshes it when it is asked for it.
  const sha1 = given.endsWith(METADATA_FILE) ? undefined : asset.checksum?.sha1
  const sum = sha1 === undefined ? undefined : ({ algorithm: 'sha1', value: sha1 } as const)
  // Clean-up policies go by the later one.
  const storedMs = Math.max(timeOf(asset.lastModified), timeOf(asset.blobCreated)) || undefined
  const history = {
    deployedMs: storedMs,
    deployedBy: asset.uploader ?? undefined,
    downloadedMs: asset.lastDownloaded === null ? 0 : timeOf(asset.lastDownloaded) || undefined,
  }
  return {
    repository: name,
    path: given.normalize('NFC'),
    origin,
    place: url,
    history: async () => history,
    summary: async () => ({ sizeBytes, sum }),
    open: async () => {
      if (sum === undefined) return remote.open(url)
      if (sizeBytes <= WHOLE_BYTES_MAX) return { ...(await remote.open(url)), sum }
      return { sizeBytes, sum, bytes: () => remote.bytes(url) }
    },
  }
}

function timeOf(text: string | null | undefined): number {
  return Date.parse(text ?? '') || 0
}
