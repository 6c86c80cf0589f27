/**
 * Reads file history from the sidecar files of other servers, and converts it to upload headers.
 */
import {
  DEPLOYED_BY_LENGTH_MAX,
  type FileHistory,
  HISTORY_HEADERS,
} from '../../api-types/import.ts'
import { decodeUserText } from '../../base/user-text.ts'
import { childrenOf, parseXml, textOf, type XmlElement } from '../../maven/index.ts'
import type { Child, FileTree } from './file-tree.ts'

/** Maximum size of a sidecar file, which normally has a few dozen lines. */
const BYTES_MAX = 64 * 1_024

/**
 * Earliest plausible date: no Maven repository is older. Archives and images without timestamps use
 * 1970 or 1980.
 */
const EARLIEST_MS = Date.UTC(2001, 0)

type DateOptions = {
  /** The file's modification time. */
  readonly modifiedMs?: number | undefined
  /** Whether the file is a cached copy of an upstream's file. */
  readonly isCopy?: boolean
}

/**
 * Returns the date to store for a file, or undefined if no date is plausible. The deploy time is
 * preferred to the modification time. A cached copy gets the earlier of the two: the source server
 * records the fetch as the deploy, but sets the modification time to the upstream's date.
 */
export function dateOf(
  { deployedMs }: FileHistory,
  { modifiedMs, isCopy = false }: DateOptions = {},
): number | undefined {
  const times = [deployedMs ?? 0, modifiedMs ?? 0].filter((each) => each >= EARLIEST_MS)
  if (isCopy) times.sort((a, b) => a - b)
  const [timeMs] = times
  return timeMs === undefined ? undefined : Math.floor(timeMs)
}

/**
 * Returns the history headers for an upload, which also mark the file as imported. A missing or
 * future date is replaced by the current time.
 */
export function historyHeaders(
  history: FileHistory,
  options: DateOptions,
): Readonly<Record<string, string>> {
  const { deployedBy = '', downloadedMs } = history
  const timeMs = dateOf(history, options) ?? Date.now()
  const format = (epochMs: number) => new Date(Math.min(epochMs, Date.now())).toISOString()
  const name = deployedBy.slice(0, DEPLOYED_BY_LENGTH_MAX).replace(/\p{C}/gu, '')
  const headers: Record<string, string> = { [HISTORY_HEADERS.deployedMs]: format(timeMs) }
  if (name) headers[HISTORY_HEADERS.deployedBy] = encodeURIComponent(name)
  if (downloadedMs === 0) headers[HISTORY_HEADERS.downloadedMs] = 'never'
  else if (downloadedMs) headers[HISTORY_HEADERS.downloadedMs] = format(downloadedMs)
  return headers
}

/** Parses a decimal Unix time in milliseconds. Returns undefined for 0 and for invalid text. */
export function parseEpochMs(text: unknown): number | undefined {
  return /^[1-9]\d{0,13}$/.test(String(text)) ? Number(text) : undefined
}

/** Reads a file's history from its JSON document in Nexus 2's `.nexus/attributes` directory. */
export async function readNexus2History<At>(
  tree: FileTree<At>,
  file: Child<At>,
): Promise<FileHistory> {
  const bytes = await tree.read(file, BYTES_MAX)
  try {
    const attributes = JSON.parse(decodeUserText(bytes ?? new Uint8Array()))
    const user: unknown = attributes['request.user']
    return {
      deployedMs: parseEpochMs(attributes['storageItem-modified']),
      deployedBy: typeof user === 'string' ? user : undefined,
      downloadedMs: parseEpochMs(attributes['storageItem-lastRequested']),
    }
  } catch {
    return {}
  }
}

/**
 * Reads a file's history from the `<file>.artifactory-metadata` directory of an Artifactory export.
 */
export async function readArtifactoryHistory<At>(
  tree: FileTree<At>,
  directory: Child<At>,
): Promise<FileHistory> {
  const [file, stats] = await readArtifactoryMetadata(tree, directory, [
    'artifactory-file',
    'artifactory.stats',
  ])
  const [additionalInfo] = childrenOf(file, 'additionalInfo')
  return {
    deployedMs: parseEpochMs(textOf(file, 'lastModified')),
    deployedBy: textOf(additionalInfo, 'modifiedBy') || textOf(additionalInfo, 'createdBy'),
    downloadedMs: parseEpochMs(textOf(stats, 'lastDownloaded')),
  }
}

/**
 * Parses the XML documents in an `.artifactory-metadata` directory, one for each of `roots`. Each
 * file is named after its root element.
 */
export async function readArtifactoryMetadata<At>(
  tree: FileTree<At>,
  directory: Child<At>,
  roots: readonly string[],
): Promise<readonly (XmlElement | undefined)[]> {
  const { files } = await tree.list(directory)
  const reads = roots.map(async (root) => {
    const file = files.find(({ name }) => name === `${root}.xml`)
    const bytes = file && (await tree.read(file, BYTES_MAX))
    const parsed = bytes && parseXml(bytes, { root, bytesMax: BYTES_MAX })
    return parsed?.ok ? parsed.value : undefined
  })
  return Promise.all(reads)
}
