import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import {
  proxySettings,
  type RepositorySettings,
} from '../../../src/maven/repositories/repository.ts'
import { readContent } from '../../../src/maven/store/content.ts'
import { recordKeyOf } from '../../../src/maven/store/partition-key.ts'
import { RemotesTwin, type Reply } from '../../support/twin/remotes.ts'
import { openRepository } from '../fixture.ts'

const CENTRAL = proxySettings({ url: 'https://upstream.example/maven2' })

/**
 * The hosted repository `r`, the remote one `central`, and `public`, a group over both; `settings` has others. The remote answers as
 * it is told.
 */
export async function openProxy(settings: RepositorySettings = {}) {
  const parts = await openRepository('release')
  const remotes = new RemotesTwin()
  const sleptMs: number[] = []
  const outcomes: string[] = []
  const sleep = async (ms: number) => {
    // Nobody is slow unless a test says so: these times never end.
    if (NEVER_REACHED.has(ms)) return new Promise<void>(() => {})
    if (ms > 0) sleptMs.push(ms)
    parts.pass(ms / 60_000)
  }
  const start = (changed: RepositorySettings = {}) =>
    parts.startCore({
      remotes,
      metrics: {
        gauge() {},
        counter:
          () =>
          ({ outcome }) =>
            outcomes.push(outcome),
      },
      runtime: { sleep },
      configuration: {
        repositories: {
          r: parts.repository,
          central: CENTRAL,
          public: { type: 'group', members: ['r', 'central'] },
          ...settings,
          ...changed,
        },
        uploadBytesMax: 1_000_000,
        privateGroups: ['com.own'],
      },
    })
  let node = start()

  /** What a client gets: the text, or the kind of the refusal. */
  const get = async (path: string, from = 'public'): Promise<string> => {
    const { repositories, reader } = node
    const repository = repositories.find(from)
    if (!repository.ok) throw new Error(repository.error.detail)
    const layout = parseLayout(path)
    if (layout.kind === 'metadata') {
      const made = await reader.metadata(repository.value, layout)
      return made.ok ? Buffer.from(made.value.bytes).toString() : made.error.kind
    }
    if (layout.kind === 'checksum') {
      const sum = await reader.checksum(repository.value, layout)
      return sum.ok ? sum.value : sum.error.kind
    }
    const file = await reader.open(repository.value, layout)
    if (!file.ok) return file.error.kind
    if (file.value.kind === 'arriving') {
      const { body, sizeBytes } = file.value
      const read = body.read({ start: 0, end: sizeBytes })
      const text = await buffer(read).then(String, () => 'cut')
      // Clients need not wait until it is stored; the next line of a test may count on it.
      if (parts.disk.capacityBytes > 0) await reader.file(repository.value, layout)
      return text
    }
    node.proxies.recordServed(file.value)
    const source = await reader.source(file.value)
    if (!source.ok) return source.error.kind
    return source.value.kind === 'inline' ? Buffer.from(source.value.bytes).toString() : 'a blob'
  }
  return {
    ...parts,
    remotes,
    storage: node.storage,
    admission: node.admission,
    get core() {
      return node
    },
    get blocks() {
      return node.blocks
    },
    sleptMs,
    /** What was counted, in order. */
    outcomes,
    get,
    /** Why a file is refused. */
    why: async (path: string): Promise<string | undefined> => {
      const [repository, layout] = [node.repositories.find('public'), parseLayout(path)]
      if (!repository.ok || layout.kind === 'metadata' || layout.kind === 'checksum') return
      const file = await node.reader.file(repository.value, layout)
      return file.ok ? undefined : file.error.detail
    },
    /** The bytes that are stored of a file of `central`. */
    stored: async (path: string): Promise<Buffer | undefined> => {
      const place = recordKeyOf('central', parseLayout(path))
      const found = await parts.store.file(place)
      if (!found.ok || found.value === undefined) return undefined
      const source = await parts.store.readSource(place, found.value)
      const bytes = source.ok ? await readContent(parts.store.blobs, source.value) : source
      return bytes.ok ? Buffer.from(bytes.value) : undefined
    },
    /** Writes down what was used and added, as happens a moment later. */
    note: () => node.storage.flush(),
    status: async () => {
      const status = await node.proxies.status()
      if (!status.ok) throw new Error(status.error.detail)
      return status.value
    },
    /** The paths that remotes were asked for since the last call. */
    asked: () => remotes.requests.splice(0).map(({ path }) => path),
    /** Another node, or this one after a restart: it has the records and nothing in memory. */
    restart: (changed?: RepositorySettings) => {
      node = start(changed)
    },
  }
}

/** As in the source: the deadlines of a refresh, a lease, an error body or probe, and the queue. */
const NEVER_REACHED: ReadonlySet<number> = new Set([5_000, 250, 1_500, 120_000])

/** A file with its checksum, as Central sends it. */
export function file(body: string | Uint8Array, headers = {}): Reply {
  return { body, headers: { 'X-Checksum-SHA1': hash('sha1', body), ...headers } }
}

export function metadataOf(...versions: readonly string[]): Reply {
  const list = versions.map((version) => `<version>${version}</version>`).join('')
  const body = `<metadata><groupId>org.lib</groupId><artifactId>lib</artifactId><versioning><versions>${list}</versions></versioning></metadata>`
  return { body, headers: { ETag: `"${versions.join()}"` } }
}
