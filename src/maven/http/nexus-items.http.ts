/** Files and versions as the interface of Nexus shows them: assets and components. */
import { ok, type Result } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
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
  /** The root of the server as the client knows it, without a slash at its end. */
  readonly rootUrlOf: (request: Exchange['request']) => string
}

/** Describes the files of one answer. */
export class NexusItems {
  readonly #root: string
  readonly #pathPrefix: string
  /** By `sortKeyOf` of a version. */
  readonly #lastUses: ReadonlyMap<string, number>

  private constructor(root: string, pathPrefix: string, lastUses: ReadonlyMap<string, number>) {
    this.#root = root
    this.#pathPrefix = pathPrefix
    this.#lastUses = lastUses
  }

  /** Nexus 3.71 begins paths with a slash. Released versions of our search answer without. */
  static async of(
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

  /** `files` are those of one release, or of one build of a SNAPSHOT. */
  component(files: readonly RepositoryFile[]) {
    const [first] = files
    if (first?.layout.kind !== 'artifact') return undefined
    const { repository } = first
    const { groupId, artifactId, version } = first.layout.coordinates
    return {
      id: encodeId(`${repository}:${groupId}:${artifactId}:${version}`),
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
      downloadUrl: `${this.#root}/repository/${repository}/${encodePath(path)}`,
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
   * Downloads are counted by version. Scripts delete what has none, so a file whose downloads
   * before its import are unknown counts as used then.
   */
  #lastUseMs(file: RepositoryFile): number {
    const { imported } = file.stored.record
    const counted = this.#lastUses.get(sortKeyOf(versionOf(file))) ?? 0
    return Math.max(counted, imported?.downloadedMs ?? imported?.timeMs ?? 0)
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

/** The parts of an id or of a continuation token; no name and no path contains a colon. */
export function decodeId(id: string): readonly string[] {
  return Buffer.from(id, 'base64url').toString().split(':')
}

export function sendJson(exchange: Exchange, value: unknown): undefined {
  const bytes = Buffer.from(JSON.stringify(value))
  sendBytes(exchange, generatedHead('application/json', bytes), bytes)
  return undefined
}
