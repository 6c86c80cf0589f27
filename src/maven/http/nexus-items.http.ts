/** Formats files and versions as the assets and components of Nexus's REST API. */
import { ok, type Result } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
import { formatGav } from '../model/coordinates.ts'
import { mediaTypeOf } from '../model/media-type.ts'
import { encodePath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { type DownloadStore, sortKeyOf } from '../policy/usage/download-store.ts'
import type { RepositoryFile } from '../read/repository-files.ts'
import { publishedMs, timesOf } from '../store/published.ts'
import { generatedHead } from './head.http.ts'
import { sendBytes } from './response.http.ts'

export type NexusItemParts = {
  readonly downloads: Pick<DownloadStore, 'of'>
  readonly flushDownloads: () => Promise<unknown>
  /** Returns the server's root URL as the client sees it, without a trailing slash. */
  readonly rootUrlOf: (request: Exchange['request']) => string
}

/** Formats the files of one response. */
export class NexusItems {
  readonly #rootUrl: string
  readonly #pathPrefix: string
  /** The last download time of each version, by its `sortKeyOf`. */
  readonly #lastUses: ReadonlyMap<string, number>

  private constructor(root: string, pathPrefix: string, lastUses: ReadonlyMap<string, number>) {
    this.#rootUrl = root
    this.#pathPrefix = pathPrefix
    this.#lastUses = lastUses
  }

  /**
   * Reads the download times of `files` and returns a formatter for them. `pathPrefix` is put
   * before each asset's path: Nexus 3.71 starts paths with a slash, but Aether's search omits the
   * slash to stay compatible with its earlier releases.
   */
  static async load(
    parts: NexusItemParts,
    { request }: Exchange,
    files: readonly RepositoryFile[],
    pathPrefix: '/' | '',
  ): Promise<Result<NexusItems, Refusal>> {
    await parts.flushDownloads()
    const versions = new Map(files.map(versionOf).map((key) => [sortKeyOf(key), key]))
    const reads = [...versions].map(async ([name, key]) => ({
      name,
      counts: key.version === '' ? ok(undefined) : await parts.downloads.of(key),
    }))
    const lastUses = new Map<string, number>()
    for (const { name, counts } of await Promise.all(reads)) {
      if (!counts.ok) return counts
      lastUses.set(name, counts.value?.lastMs ?? 0)
    }
    return ok(new NexusItems(parts.rootUrlOf(request), pathPrefix, lastUses))
  }

  /** Describes the files of one release or one SNAPSHOT build as a component. */
  component(files: readonly RepositoryFile[]) {
    const [first] = files
    if (first?.layout.kind !== 'artifact') return undefined
    const { repository } = first
    const { groupId, artifactId, version } = first.layout.coordinates
    return {
      id: encodeId(`${repository}:${formatGav(first.layout.coordinates)}`),
      repository,
      format: 'maven2',
      group: groupId,
      name: artifactId,
      version,
      assets: files.map((file) => this.asset(file)),
    }
  }

  /** Describes a file of any layout as a component of a raw repository. */
  rawComponent(file: RepositoryFile) {
    const asset = this.rawAsset(file)
    const { id, repository, format, path: name } = asset
    const group = `/${parentOf(file.layout.path)}`
    return { id, repository, format, group, name, version: null, assets: [asset] }
  }

  asset(file: RepositoryFile) {
    const { layout } = file
    if (layout.kind !== 'artifact') return { ...this.rawAsset(file), maven2: {} }
    const maven2 = { ...layout.coordinates, baseVersion: layout.baseVersion }
    return { ...this.rawAsset(file), format: 'maven2', maven2 }
  }

  rawAsset(file: RepositoryFile) {
    const { repository, layout } = file
    const { record } = file.stored
    const { path } = layout
    const usedMs = this.#lastUseMs(file)
    return {
      downloadUrl: `${this.#rootUrl}/repository/${repository}/${encodePath(path)}`,
      path: this.#pathPrefix + path,
      id: encodeId(`${repository}:${path}`),
      repository,
      format: 'raw',
      checksum: record.sums,
      contentType: mediaTypeOf(path),
      lastModified: nexusTime(publishedMs(timesOf(record))),
      lastDownloaded: usedMs === 0 ? null : nexusTime(usedMs),
      uploader: record.origin === undefined ? record.publisher : null,
      uploaderIp: null,
      fileSize: record.sizeBytes,
      blobCreated: nexusTime(record.timeMs),
      blobStoreName: null,
    }
  }

  /**
   * Returns a file's last download time, which is tracked per version. Scripts delete files that
   * were never downloaded, so an imported file without download history counts as downloaded at
   * import time.
   */
  #lastUseMs(file: RepositoryFile): number {
    const { imported } = file.stored.record
    const countedMs = this.#lastUses.get(sortKeyOf(versionOf(file))) ?? 0
    return Math.max(countedMs, imported?.downloadedMs ?? imported?.timeMs ?? 0)
  }
}

function versionOf({ repository, layout }: RepositoryFile) {
  const version = layout.kind === 'artifact' ? layout.baseVersion : ''
  return { repository, artifactDirectory: layout.artifactDirectory, version }
}

function nexusTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace('Z', '+00:00')
}

export function encodeId(text: string): string {
  return Buffer.from(text).toString('base64url')
}

/** Splits an id or a continuation token into its parts. Names and paths never contain a colon. */
export function decodeId(id: string): readonly string[] {
  return Buffer.from(id, 'base64url').toString().split(':')
}

export function sendJson(exchange: Exchange, value: unknown): undefined {
  const bytes = Buffer.from(JSON.stringify(value))
  sendBytes(exchange, generatedHead('application/json', bytes), bytes)
  return undefined
}
