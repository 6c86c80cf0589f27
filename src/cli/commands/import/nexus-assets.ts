/** The files of a running Nexus 3, from its API, which has their checksums and their history. */
import * as z from 'zod/mini'
import { checksumExtension, encodePath, METADATA_FILE } from '../../../maven/index.ts'
import { isHousekeepingFile } from './housekeeping-files.ts'
import { type RemoteServer, reasonIn, WHOLE_BYTES_MAX } from './remote-server.ts'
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
  checksum: z.nullish(z.object({ sha1: z.optional(z.string()) })),
  fileSize: z.nullish(z.number()),
  lastModified: z.nullish(z.string()),
  blobCreated: z.nullish(z.string()),
  lastDownloaded: z.nullish(z.string()),
  uploader: z.nullish(z.string()),
})
type Asset = z.output<typeof Asset>

const Page = z.object({ items: z.array(Asset), continuationToken: z.nullish(z.string()) })

/** An asset with the place of its repository in the list of all. */
type Entry = { readonly index: number; readonly asset: Asset }

/** Whether the server lists the assets of this repository. */
export async function hasAssets(remote: RemoteServer, repository: NexusRepository) {
  const first = await pagesOf(remote, repository).next()
  return Array.isArray(first.value)
}

/**
 * Lists all assets into temporary files before the first is copied. That gives their number, puts
 * the metadata last, and reads each last download before our own download replaces it.
 */
export class NexusAssets implements Pick<Source, 'findings' | 'list' | 'findAgain' | 'close'> {
  readonly #remote: RemoteServer
  readonly #repositories: readonly NexusRepository[]
  readonly #files = new Spool<Entry | LeftOut>()
  readonly #metadata = new Spool<Entry>()

  constructor(remote: RemoteServer, repositories: readonly NexusRepository[]) {
    this.#remote = remote
    this.#repositories = repositories
  }

  readonly list = async (onListed: (files: number) => void): Promise<number> => {
    let count = 0
    for await (const entry of this.#entries()) {
      if ('asset' in entry && entry.asset.path.endsWith(METADATA_FILE)) this.#metadata.add(entry)
      else this.#files.add(entry)
      count += 1
      onListed(count)
    }
    return count
  }

  readonly findings = () => this.#findingsIn(this.#files.values(), this.#metadata.values())

  readonly findAgain = () => this.#findingsIn(this.#entries())

  readonly close = (): void => {
    this.#files.close()
    this.#metadata.close()
  }

  async *#entries(): AsyncGenerator<Entry | LeftOut> {
    for (const [index, repository] of this.#repositories.entries()) {
      for await (const page of pagesOf(this.#remote, repository)) {
        if (Array.isArray(page)) yield* page.filter(isWanted).map((asset) => ({ index, asset }))
        else yield page
      }
    }
  }

  async *#findingsIn(...lists: AsyncIterable<Entry | LeftOut>[]): AsyncGenerator<Finding> {
    for (const list of lists) {
      for await (const entry of list) {
        if (!('asset' in entry)) yield entry
        else
          yield fileOf(
            this.#remote,
            this.#repositories[entry.index] as NexusRepository,
            entry.asset,
          )
      }
    }
  }
}

/** A failure is the last page. */
async function* pagesOf(
  remote: RemoteServer,
  { name, rootUrl, url }: NexusRepository,
): AsyncGenerator<Asset[] | LeftOut> {
  const query = new URLSearchParams({ repository: name })
  try {
    for (;;) {
      const document = await remote.read(`${rootUrl}service/rest/v1/assets?${query}`)
      const page = Page.safeParse(JSON.parse(document.toString())).data
      if (page === undefined) throw new Error('the answer is no list of assets')
      yield page.items
      if (!page.continuationToken) return
      query.set('continuationToken', page.continuationToken)
    }
  } catch (error) {
    yield { place: url, why: `not all of it could be listed: ${reasonIn(error)}` }
  }
}

/** Checksums and the indexes of Nexus are left out: this server makes its own. */
function isWanted({ path }: Asset): boolean {
  const [top = ''] = path.replace(/^\/+/, '').split('/')
  return checksumExtension(path) === undefined && !isHousekeepingFile(top)
}

function fileOf(remote: RemoteServer, repository: NexusRepository, asset: Asset): SourceFile {
  const { name, origin } = repository
  const given = asset.path.replace(/^\/+/, '')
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
