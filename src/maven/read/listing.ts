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
import { type FileBelow, isDirectory, leadsSomewhere, under } from '../repositories/directories.ts'
import { hostedOf, type Member, membersOf, type Repository } from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import { publishedMs, timesOf } from '../store/published.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { listedFiles } from './listed-files.ts'

export type Child = {
  readonly name: string
  readonly isDirectory: boolean
  /** When a version or a stored file was published. */
  readonly timeMs?: number | undefined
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
 * The most directories of a listing that are searched, which takes some tenths of a second. The
 * others are listed unseen.
 */
const DIRECTORY_READS_MAX = 1_000

/** In a cluster most searches ask another node. Other clients wait behind no more than these. */
const DIRECTORY_READS_AT_ONCE = 16

/**
 * The readable children of a directory over all members, directories first; undefined when the
 * directory is empty or unknown. Children that lead to no readable file are left out. Metadata and
 * one checksum of each file are named too, so that a copy made by following the links is a
 * repository. Versions follow other directories, in Maven's order. What is blocked is left out.
 */
export async function listDirectory(
  parts: ListingParts,
  repository: Repository,
  directory: string,
  principal: Principal,
): Promise<Result<readonly Child[] | undefined, Refusal>> {
  const files = new Map<string, number | undefined>()
  const directories = new Set<string>()
  const versions = new Map<string, number>()
  for (const member of membersOf(repository)) {
    const stored = await publishedBelow(parts, member, directory, principal)
    if (!stored.ok) return stored
    for (const { path, timeMs } of stored.value) {
      const slash = path.indexOf('/')
      if (slash >= 0) addVersion(versions, path.slice(0, slash), timeMs)
      else if (!files.has(path)) files.set(path, timeMs)
    }
    const below = await parts.tree.directories(member.name, directory)
    if (!below.ok) return below
    const unknown = below.value.filter(
      (name) =>
        !(isVersionNumber(name) && parts.policy.blockOnVersion(directory, name, [])) &&
        !directories.has(name) &&
        !versions.has(name) &&
        maySeeDirectory(principal, member, under(directory, name)),
    )
    const leading = await thoseThatLead(parts, member, directory, unknown)
    if (!leading.ok) return leading
    for (const name of leading.value) directories.add(name)
  }
  const layout = parseLayout(under(directory, METADATA_FILE))
  if (layout.kind === 'metadata') {
    // Browsing shows what is stored here and causes no requests to upstreams.
    const { name } = repository
    const members = hostedOf(repository).filter((it) => maySeeFile(principal, it, layout.path))
    const hosted = { type: 'group', name, members } as const
    const own = await withoutHiddenMetadata(parts.store, principal, hosted, layout)
    const metadata = own.ok ? await parts.reader.metadata(own.value, layout) : own
    if (metadata.ok) files.set(METADATA_FILE, undefined)
    else if (!['not-found', 'blocked'].includes(metadata.error.kind)) return metadata
  }
  if (files.size + directories.size + versions.size === 0) return ok(undefined)
  const others = [...directories].filter((name) => !versions.has(name)).sort()
  return ok([
    ...others.map((name) => ({ name, isDirectory: true })),
    ...sortVersions(versions.keys()).map((name) => ({
      name,
      isDirectory: true,
      timeMs: versions.get(name),
    })),
    ...[...files.keys()].sort().flatMap((file) => {
      const names = checksumExtension(file) ? [file] : [file, `${file}.sha1`]
      return names.map((name) => ({ name, isDirectory: false, timeMs: files.get(file) }))
    }),
  ])
}

/** Returns the member's visible files and versions below a directory, with their times. */
async function publishedBelow(
  { store, policy, facts }: ListingParts,
  member: Member,
  directory: string,
  principal: Principal,
): Promise<Result<readonly { path: string; timeMs: number }[], Refusal>> {
  const visibleOf = (files: readonly FileBelow[]) =>
    shownOf(policy, member, directory, files).filter(({ path }) =>
      maySeeFile(principal, member, under(directory, path)),
    )
  const published: { path: string; timeMs: number }[] = []
  // A version's files are kept with the artifact above it, all others with their own directory.
  for (const artifactDirectory of new Set([directory, parentOf(directory)])) {
    const key = { repository: member.name, artifactDirectory }
    const listed = await listedFiles(store, key, directory, (file) => visibleOf([file]).length > 0)
    if (!listed.ok) return listed
    for (const { path, record } of visibleOf(listed.value.files)) {
      published.push({ path, timeMs: publishedMs(timesOf(record)) })
    }
    for (const version of listed.value.abridged) {
      const recent = await facts.recent(member.name, artifactDirectory, version)
      if (!recent.ok) return recent
      for (const { timeMs } of recent.value.files) published.push({ path: `${version}/`, timeMs })
    }
  }
  return ok(published)
}

/** A release is as old as its first file, and a SNAPSHOT as its last. */
function addVersion(versions: Map<string, number>, version: string, timeMs: number): void {
  const choose = isSnapshot(version) ? Math.max : Math.min
  versions.set(version, choose(timeMs, versions.get(version) ?? timeMs))
}

/** As `isDirectory`, but without the files that are hidden from the principal. */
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
 * The page of the directory at `path`: relative links and no script, since names come from whoever
 * deploys.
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
    return `<li>${link}${child.timeMs === undefined ? '' : ` ${listedTime(child.timeMs)}`}</li>`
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

/** Formats a time as Central's listings do, in UTC. Dependabot reads it from the text after a link. */
function listedTime(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 'yyyy-MM-dd HH:mm'.length).replace('T', ' ')
}

/** As in `maven-metadata.xml`, a release is left out of its artifact if one file is hidden. */
function shownOf(
  policy: DownloadPolicy,
  { name: repository }: Member,
  directory: string,
  files: readonly FileBelow[],
): FileBelow[] {
  const judged = files.map(({ path, record }) => {
    const layout = parseLayout(under(directory, path))
    const isRelease = layout.kind === 'artifact' && layout.snapshot === undefined
    const unit = isRelease ? path.replace(/\/.*/, '/') : path
    return { path, record, unit, isHidden: !policy.isShown({ repository, layout, record }) }
  })
  const hidden = new Set(judged.filter(({ isHidden }) => isHidden).map(({ unit }) => unit))
  return judged.filter(({ unit }) => !hidden.has(unit))
}

/**
 * The directories of `names`, all below `directory`, that contain a file at any depth or were not
 * searched.
 */
async function thoseThatLead(
  parts: ListingParts,
  member: Member,
  directory: string,
  names: readonly string[],
): Promise<Result<readonly string[], Refusal>> {
  const leading = names.slice(DIRECTORY_READS_MAX)
  const searched = names.slice(0, DIRECTORY_READS_MAX)
  for (let at = 0; at < searched.length; at += DIRECTORY_READS_AT_ONCE) {
    const lookups = searched.slice(at, at + DIRECTORY_READS_AT_ONCE).map(async (name) => {
      return { name, leads: await leadsSomewhere(parts, member, under(directory, name)) }
    })
    for (const { name, leads } of await Promise.all(lookups)) {
      if (!leads.ok) return leads
      if (leads.value) leading.push(name)
    }
  }
  return ok(leading)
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
