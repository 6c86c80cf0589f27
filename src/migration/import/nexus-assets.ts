/** Lists the files of a running Nexus 3 through its assets API, with checksums and history. */
import * as z from 'zod/mini'
import { concurrently } from '../../base/concurrently.ts'
import { errorMessage } from '../../base/text.ts'
import { checksumExtension, encodePath, METADATA_FILE, parseLayout } from '../../maven/index.ts'
import { BloomFilter } from './bloom-filter.ts'
import { isHousekeepingFile } from './housekeeping-files.ts'
import { REQUESTS_MAX, type RemoteServer, WHOLE_BYTES_MAX } from './remote-server.ts'
import type { Finding, LeftOut, Origin, Source, SourceFile } from './source.ts'
import { Spool } from './spool.ts'

/** A Nexus repository. Both URLs end with a slash. */
export type NexusRepository = {
  readonly name: string
  readonly rootUrl: string
  readonly url: string
  readonly origin: Origin
}

/**
 * A file in the assets API. Older versions send only `path`. A null `lastDownloaded` means never.
 */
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

/** One page of assets. `token` is the continuation token that requests this page again. */
type AssetPage = { readonly assets: readonly Asset[]; readonly token: string | undefined }

/** Reports whether the assets API works for the repository, even if it is empty. */
export async function supportsAssetsApi(
  remote: RemoteServer,
  repository: NexusRepository,
): Promise<boolean> {
  const { value: first } = await fetchPages(remote, repository).next()
  return 'assets' in first
}

/** Reports whether the assets API lists assets of `format` in the repository. */
export async function hasAssetsOfFormat(
  remote: RemoteServer,
  repository: NexusRepository,
  format: string,
): Promise<boolean> {
  const { value: first } = await fetchPages(remote, repository).next()
  return 'assets' in first && first.assets[0]?.format === format
}

/**
 * Lists all assets into temporary files before the copy starts. This provides the total count,
 * allows metadata to be copied last, and captures each last download time before the import's own
 * download overwrites it.
 */
export class NexusAssets implements Pick<Source, 'findings' | 'list' | 'findAgain' | 'close'> {
  readonly #lists: readonly AssetList[]
  #count: Promise<number> | undefined

  constructor(remote: RemoteServer, repositories: readonly NexusRepository[]) {
    const urls = new BloomFilter()
    this.#lists = repositories.map((repository) => new AssetList(remote, repository, urls))
  }

  readonly list = (onListed: (files: number) => void): Promise<number> => {
    this.#count ??= this.#listAll(onListed)
    return this.#count
  }

  readonly findings = () => this.#findings({ includesNew: false })

  readonly findAgain = () => this.#findings({ includesNew: true })

  readonly close = (): void => {
    for (const list of this.#lists) list.close()
  }

  async #listAll(onListed: (files: number) => void): Promise<number> {
    let count = 0
    const countAsset = () => {
      count += 1
      onListed(count)
    }
    await concurrently(this.#lists, REQUESTS_MAX, (list) => list.read(countAsset))
    return count
  }

  async *#findings({ includesNew }: { readonly includesNew: boolean }): AsyncGenerator<Finding> {
    for (const list of this.#lists) {
      yield* list.findings()
      if (includesNew) yield* list.newFindings()
    }
  }
}

/** The assets of one repository. */
class AssetList {
  readonly #remote: RemoteServer
  readonly #repository: NexusRepository
  /** The URLs of all listed files outside Maven's layout. */
  readonly #urlsOutsideLayout: BloomFilter
  readonly #files = new Spool<Asset>()
  readonly #metadata = new Spool<Asset>()
  /**
   * The paths of the checksum files outside Maven's layout, kept to report each checksum whose file
   * is missing. Empty for a proxy.
   */
  readonly #checksums = new Spool<string>()
  #lastPage: AssetPage | LeftOut = { assets: [], token: undefined }

  constructor(remote: RemoteServer, repository: NexusRepository, urlsOutsideLayout: BloomFilter) {
    this.#remote = remote
    this.#repository = repository
    this.#urlsOutsideLayout = urlsOutsideLayout
  }

  async read(onListed: () => void): Promise<void> {
    const { url, origin } = this.#repository
    const isProxy = typeof origin === 'object'
    for await (const page of fetchPages(this.#remote, this.#repository)) {
      this.#lastPage = page
      if (!('assets' in page)) continue
      for (const asset of page.assets) {
        const path = pathOf(asset)
        const targetPath = checksumExtension(path)?.target ?? path
        const isOutsideLayout = parseLayout(targetPath).kind === 'other'
        if (isOutsideLayout) this.#urlsOutsideLayout.add(url + path)
        const isChecksum = checksumExtension(path) !== undefined && !isNexusInternal(path)
        if (isWanted(asset)) {
          const spool = path.endsWith(METADATA_FILE) ? this.#metadata : this.#files
          spool.add(asset)
          onListed()
        } else if (isChecksum && isOutsideLayout && !isProxy) {
          this.#checksums.add(path)
        }
      }
    }
  }

  async *findings(): AsyncGenerator<Finding> {
    const { url } = this.#repository
    for (const spool of [this.#files, this.#metadata]) {
      for await (const asset of spool.values())
        yield toSourceFile(this.#remote, this.#repository, asset)
    }
    for await (const path of this.#checksums.values()) {
      const target = checksumExtension(path)?.target
      if (this.#urlsOutsideLayout.has(url + target)) continue
      yield {
        place: url + encodePath(path),
        why: `it is a checksum for ${target}, which is missing`,
      }
    }
    if ('why' in this.#lastPage) yield this.#lastPage
  }

  /**
   * Yields the assets created since `read`. Nexus lists assets in creation order, so listing
   * resumes at the last page.
   */
  async *newFindings(): AsyncGenerator<Finding> {
    if ('why' in this.#lastPage) return
    const listedPaths = new Set(this.#lastPage.assets.map(({ path }) => path))
    for await (const page of fetchPages(this.#remote, this.#repository, this.#lastPage.token)) {
      if ('why' in page) {
        yield page
        return
      }
      for (const asset of page.assets) {
        if (!isWanted(asset) || listedPaths.has(asset.path)) continue
        yield toSourceFile(this.#remote, this.#repository, asset)
      }
    }
  }

  close(): void {
    for (const spool of [this.#files, this.#metadata, this.#checksums]) spool.close()
  }
}

/** Yields the pages of a repository's assets. An error is yielded as a final `LeftOut`. */
async function* fetchPages(
  remote: RemoteServer,
  { name, rootUrl, url }: NexusRepository,
  startToken?: string,
): AsyncGenerator<AssetPage | LeftOut> {
  let token = startToken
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

/** Reports whether a path is internal to Nexus, such as an index. */
function isNexusInternal(path: string): boolean {
  return isHousekeepingFile(path.split('/')[0] ?? '')
}

/** Reports whether an asset should be copied. Aether generates its own checksums and indexes. */
function isWanted(asset: Asset): boolean {
  return checksumExtension(asset.path) === undefined && !isNexusInternal(pathOf(asset))
}

function toSourceFile(remote: RemoteServer, repository: NexusRepository, asset: Asset): SourceFile {
  const { name, origin } = repository
  const assetPath = pathOf(asset)
  const url = repository.url + encodePath(assetPath)
  const sizeBytes = asset.fileSize ?? 0
  // Ignore the listed checksum of metadata, which changes on each deploy or proxy refresh.
  const sha1 = assetPath.endsWith(METADATA_FILE) ? undefined : asset.checksum?.sha1
  const sum = sha1 === undefined ? undefined : ({ algorithm: 'sha1', value: sha1 } as const)
  // Nexus cleanup policies use the later of the two times.
  const storedMs =
    Math.max(parseTimeMs(asset.lastModified), parseTimeMs(asset.blobCreated)) || undefined
  const history = {
    deployedMs: storedMs,
    deployedBy: asset.uploader ?? undefined,
    downloadedMs: lastDownloadMsOf(asset),
  }
  return {
    repository: name,
    path: assetPath.normalize('NFC'),
    origin,
    place: url,
    history: async () => history,
    summary: async () => ({ sizeBytes, sum }),
    open: async () => {
      // Without a listed checksum, only the response headers can provide one.
      if (sum === undefined) return remote.open(url)
      // A file that is small, or whose size is not listed, is requested immediately.
      if (sizeBytes <= WHOLE_BYTES_MAX) return { ...(await remote.open(url)), sum }
      // A large file is requested only when its bytes are needed: Aether may already have it.
      return { sizeBytes, sum, bytes: () => remote.bytes(url) }
    },
  }
}

/** Returns the last download time: 0 if the asset was never downloaded, undefined if unknown. */
function lastDownloadMsOf({ lastDownloaded }: Asset): number | undefined {
  if (lastDownloaded === null) return 0
  return parseTimeMs(lastDownloaded) || undefined
}

/** Parses a timestamp. Returns 0 if it is missing or invalid. */
function parseTimeMs(text: string | null | undefined): number {
  return Date.parse(text ?? '') || 0
}
