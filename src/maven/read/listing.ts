import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { checksumExtension } from '../model/checksum.ts'
import { METADATA_FILE, type MetadataPath, parseLayout } from '../model/layout.ts'
import { encodePath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { isSnapshot, sortVersions } from '../model/version.ts'
import { isVersionNumber } from '../model/version-membership.ts'
import { maySeeDirectory, maySeeFile, withoutHiddenMetadata } from '../policy/access/readable.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { containsFiles, type FileBelow, isDirectory, under } from '../repositories/directories.ts'
import { hostedOf, type Member, membersOf, type Repository } from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import type { ListedPath } from '../store/listing-view.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { publishedMs, timesOf } from '../store/published.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { readListedFiles } from './listed-files.ts'

export type Child = {
  readonly name: string
  readonly isDirectory: boolean
  /** The publication time of a version or a stored file. */
  readonly timeMs?: number | undefined
}

/** The children of a directory, merged across members. The maps hold each child's `timeMs`. */
type DirectoryContent = {
  readonly files: Map<string, number | undefined>
  readonly directories: Set<string>
  readonly versions: Map<string, number>
}

export type ListingParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly policy: DownloadPolicy
  readonly reader: {
    metadata(repository: Repository, layout: MetadataPath): Promise<Result<unknown, Refusal>>
  }
}

/**
 * Maximum number of a member's subdirectories that one listing checks for files, which takes a few
 * tenths of a second. Further subdirectories are listed unchecked.
 */
const DIRECTORY_READS_MAX = 1_000

/**
 * Maximum number of concurrent checks. In a cluster most checks query another node, and other
 * clients' requests queue behind them.
 */
const CONCURRENT_READS_MAX = 16

/**
 * Returns the children of a directory that the principal may see, across all members, or undefined
 * if there are none. Blocked files and empty directories are left out. Metadata and one checksum
 * per file are included, so that a copy made by following the links is a valid repository.
 */
export async function listDirectory(
  parts: ListingParts,
  repository: Repository,
  directory: string,
  principal: Principal,
): Promise<Result<readonly Child[] | undefined, Refusal>> {
  const content: DirectoryContent = {
    files: new Map(),
    directories: new Set(),
    versions: new Map(),
  }
  const { files, directories, versions } = content
  for (const member of membersOf(repository)) {
    const stored = await readVisiblePaths(parts, member, directory, principal)
    if (!stored.ok) return stored
    for (const { path, timeMs } of stored.value) addPath(content, path, timeMs)
    const below = await parts.tree.directories(member.name, directory)
    if (!below.ok) return below
    const candidates = below.value.filter((name) => {
      const isBlocked = isVersionNumber(name) && parts.policy.blockOnVersion(directory, name, [])
      if (isBlocked || directories.has(name) || versions.has(name)) return false
      return maySeeDirectory(principal, member, under(directory, name))
    })
    const nonEmpty = await nonEmptyDirectories(parts, member, directory, candidates)
    if (!nonEmpty.ok) return nonEmpty
    for (const name of nonEmpty.value) directories.add(name)
  }
  const layout = parseLayout(under(directory, METADATA_FILE))
  if (layout.kind === 'metadata') {
    const hasMetadata = await hasVisibleMetadata(parts, repository, layout, principal)
    if (!hasMetadata.ok) return hasMetadata
    if (hasMetadata.value) files.set(METADATA_FILE, undefined)
  }
  if (files.size + directories.size + versions.size === 0) return ok(undefined)
  return ok(sortedChildren(content))
}

/** Adds a path, which is relative to the directory, as a file or as the version that contains it. */
function addPath({ files, versions }: DirectoryContent, path: string, timeMs: number): void {
  const slash = path.indexOf('/')
  const version = path.slice(0, slash)
  if (slash >= 0) versions.set(version, versionTime(version, timeMs, versions.get(version)))
  else if (!files.has(path)) files.set(path, timeMs)
}

/**
 * Reports whether the hosted members have metadata that the principal may see. Proxies are left
 * out, because browsing must not cause requests to upstreams.
 */
async function hasVisibleMetadata(
  parts: ListingParts,
  repository: Repository,
  layout: MetadataPath,
  principal: Principal,
): Promise<Result<boolean, Refusal>> {
  const { name } = repository
  const members = hostedOf(repository).filter((each) => maySeeFile(principal, each, layout.path))
  const hosted = { type: 'group', name, members } as const
  const visible = await withoutHiddenMetadata(parts.store, principal, hosted, layout)
  const metadata = visible.ok ? await parts.reader.metadata(visible.value, layout) : visible
  if (metadata.ok) return ok(true)
  return ['not-found', 'blocked'].includes(metadata.error.kind) ? ok(false) : metadata
}

/** Returns plain directories, then versions in Maven's order, then files with their checksums. */
function sortedChildren({ files, directories, versions }: DirectoryContent): Child[] {
  const plainDirectories = [...directories].filter((name) => !versions.has(name)).sort()
  return [
    ...plainDirectories.map((name) => ({ name, isDirectory: true })),
    ...sortVersions(versions.keys()).map((name) => ({
      name,
      isDirectory: true,
      timeMs: versions.get(name),
    })),
    ...[...files.keys()].sort().flatMap((file) => {
      const names = checksumExtension(file) ? [file] : [file, `${file}.sha1`]
      return names.map((name) => ({ name, isDirectory: false, timeMs: files.get(file) }))
    }),
  ]
}

/** Returns the member's visible files and versions below a directory, with their times. */
async function readVisiblePaths(
  parts: ListingParts,
  member: Member,
  directory: string,
  principal: Principal,
): Promise<Result<readonly ListedPath[], Refusal>> {
  const maySee = ({ path }: ListedPath) => maySeeFile(principal, member, under(directory, path))
  let visible: readonly ListedPath[] = []
  // A version's files are stored under its artifact, other files under their own directory.
  for (const artifactDirectory of new Set([directory, parentOf(directory)])) {
    const key = { repository: member.name, artifactDirectory }
    const read = (start: string) => readShownPaths(parts, key, directory, start)
    const shown = await (artifactDirectory === directory
      ? parts.facts.listing(key, String(parts.policy.revision), read)
      : read(''))
    if (!shown.ok) return shown
    // The files with coordinates all belong to one artifact, and so need the same permission.
    const sample = shown.value.find(({ hasCoordinates }) => hasCoordinates)
    const seesArtifact = sample !== undefined && maySee(sample)
    visible = visible.concat(
      shown.value.filter((it) => (it.hasCoordinates ? seesArtifact : maySee(it))),
    )
  }
  return ok(visible)
}

/** Reads the paths that the download policy shows. A version's files with coordinates yield one. */
async function readShownPaths(
  { store, policy, facts }: ListingParts,
  key: ArtifactKey,
  directory: string,
  start: string,
): Promise<Result<readonly ListedPath[], Refusal>> {
  const { repository, artifactDirectory } = key
  const shownOf = (files: readonly FileBelow[]) =>
    withoutHidden(policy, repository, directory, files)
  const listsVersion = (file: FileBelow) => shownOf([file]).some((it) => it.hasCoordinates)
  const listed = await readListedFiles(store, key, directory, start, listsVersion)
  if (!listed.ok) return listed
  const paths = new Map<string, ListedPath>()
  const add = (name: string, added: ListedPath) => {
    paths.set(name, { ...added, timeMs: versionTime(name, added.timeMs, paths.get(name)?.timeMs) })
  }
  for (const { path, record, hasCoordinates } of shownOf(listed.value.files)) {
    const [name = `/${path}`] = hasCoordinates ? path.split('/') : []
    add(name, { path, hasCoordinates, timeMs: publishedMs(timesOf(record)) })
  }
  for (const version of listed.value.abridged) {
    const recent = await facts.recent(repository, artifactDirectory, version)
    if (!recent.ok) return recent
    const first = paths.get(version)
    if (first) for (const { timeMs } of recent.value.files) add(version, { ...first, timeMs })
  }
  return ok([...paths.values()])
}

/** Returns a version's time: that of its first file for a release, its last file for a SNAPSHOT. */
function versionTime(version: string, timeMs: number, otherMs = timeMs): number {
  return isSnapshot(version) ? Math.max(timeMs, otherMs) : Math.min(timeMs, otherMs)
}

/** Reports whether the path is a directory with files that the principal may see. */
export async function isVisibleDirectory(
  parts: ListingParts,
  repository: Repository,
  path: string,
  principal: Principal,
): Promise<Result<boolean, Refusal>> {
  const found = await isDirectory(parts, repository, path)
  if (!found.ok || !found.value || principal.may('read')) return found
  const children = await listDirectory(parts, repository, path, principal)
  return children.ok ? ok(children.value !== undefined) : children
}

/**
 * Renders the HTML listing of the directory at `path`. It has only relative links and no script,
 * because the names come from whoever deploys.
 */
export function renderListing(
  path: readonly string[],
  children: readonly Child[],
  hasParent = path.length > 0,
): string {
  const title = escapeHtml(`/${path.map((name) => `${name}/`).join('')}`)
  const links = children.map((child) => {
    const suffix = child.isDirectory ? '/' : ''
    const href = escapeHtml(encodePath(child.name))
    const link = `<a href="${href}${suffix}">${escapeHtml(child.name)}${suffix}</a>`
    const time = child.timeMs === undefined ? '' : ` ${formatTime(child.timeMs)}`
    return `<li>${link}${time}</li>`
  })
  const parent = hasParent ? ['<li><a href="../">../</a></li>'] : []
  return [
    '<!doctype html>',
    `<html lang="en"><head><meta charset="utf-8"><title>${title}</title></head>`,
    `<body><h1>${title}</h1><ul>`,
    ...parent,
    ...links,
    '</ul></body></html>',
    '',
  ].join('\n')
}

/** Formats a time in UTC, like Maven Central. Dependabot parses it from the text after a link. */
function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 'yyyy-MM-dd HH:mm'.length).replace('T', ' ')
}

/**
 * Filters out the files that the download policy hides. As in `maven-metadata.xml`, one hidden file
 * removes a whole release from its artifact's listing.
 */
function withoutHidden(
  policy: DownloadPolicy,
  repository: string,
  directory: string,
  files: readonly FileBelow[],
): (FileBelow & { readonly hasCoordinates: boolean })[] {
  const judged = files.map(({ path, record }) => {
    const layout = parseLayout(under(directory, path))
    const isRelease = layout.kind === 'artifact' && layout.snapshot === undefined
    // Files with the same unit are hidden together. In an artifact's listing, the unit of a
    // release's file is its version directory.
    const unit = isRelease ? path.replace(/\/.*/, '/') : path
    const isHidden = !policy.isShown({ repository, layout, record })
    return { path, record, unit, isHidden, hasCoordinates: layout.kind === 'artifact' }
  })
  const hiddenUnits = new Set(judged.filter(({ isHidden }) => isHidden).map(({ unit }) => unit))
  return judged.filter(({ unit }) => !hiddenUnits.has(unit))
}

/**
 * Returns the subdirectories in `names` that contain a file at any depth. Names beyond
 * `DIRECTORY_READS_MAX` are returned unchecked.
 */
async function nonEmptyDirectories(
  parts: ListingParts,
  member: Member,
  directory: string,
  names: readonly string[],
): Promise<Result<readonly string[], Refusal>> {
  const nonEmpty = names.slice(DIRECTORY_READS_MAX)
  const searched = names.slice(0, DIRECTORY_READS_MAX)
  for (let at = 0; at < searched.length; at += CONCURRENT_READS_MAX) {
    const lookups = searched.slice(at, at + CONCURRENT_READS_MAX).map(async (name) => {
      return { name, hasFiles: await containsFiles(parts, member, under(directory, name)) }
    })
    for (const { name, hasFiles } of await Promise.all(lookups)) {
      if (!hasFiles.ok) return hasFiles
      if (hasFiles.value) nonEmpty.push(name)
    }
  }
  return ok(nonEmpty)
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => ENTITIES[character] ?? character)
}
