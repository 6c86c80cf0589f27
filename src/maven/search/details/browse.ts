/** Lists a directory across all visible repositories, with the sizes and dates of its contents. */
import type { BrowseEntry, BrowsePage } from '../../../api-types/catalog.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { compareText } from '../../../base/text.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import { checkPath } from '../../model/path.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf } from '../../model/selector.ts'
import type { Scope } from '../../policy/access/scope.ts'
import {
  blockOnFile,
  blockOnVersion,
  latestOf,
  readVersions,
  summaryOf,
} from '../../read/stored-versions.ts'
import { type HeldVersion, readPage } from '../../read/version-pages.ts'
import { decodeRecord, type FileRecord } from '../../store/record.ts'
import { streamVersions } from '../../store/walk.ts'
import type { StoredCatalogEntry } from '../catalog.ts'
import { newestVersion } from '../newest-version.ts'
import type { SearchParts } from '../search.ts'
import { listVersionsIn } from './artifact-details.ts'
import { type Paging, pageOf } from './paging.ts'

/** Lists a directory. Subdirectories come from the catalog, versions and files from the records. */
export async function browse(
  parts: SearchParts,
  scope: Scope,
  request: Paging & { readonly path: string },
): Promise<Result<BrowsePage, Refusal>> {
  const path = request.path.replace(/^\/|\/$/g, '')
  const checked = path === '' ? ok([]) : checkPath(path)
  if (!checked.ok) return err(refusal('invalid', checked.error.detail))
  const isIndexing = await parts.refresh()
  const base = path === '' ? '' : `${path}/`
  const lines = await parts.catalog.select((line) => {
    const isInPath = line.artifactDirectory.startsWith(base) || line.artifactDirectory === path
    if (!isInPath) return false
    return isArtifactLine(line) ? scope.sees(line) : scope.seesLooseFiles(line)
  })
  if (!lines.ok) return lines
  const looseFileLines = lines.value.filter(
    ({ artifactDirectory, versions }) => artifactDirectory === path && versions === 0,
  )
  const stored = await listVersionsIn(scope, parts.facts, path)
  if (!stored.ok) return stored
  const read = await Promise.all([
    listVersionFiles(parts, scope, path),
    ...looseFileLines.map((line) => listLooseFiles(parts, line)),
  ])
  const below = lines.value.filter(({ artifactDirectory }) => artifactDirectory !== path)
  let all: (BrowseEntry | HeldVersion)[] = summarizeDirectories(scope, below, base)
  all = all.concat(stored.value.versions)
  for (const entries of read) {
    if (!entries.ok) return entries
    all = all.concat(entries.value)
  }
  if (all.length === 0 && path !== '' && !isIndexing) {
    return err(refusal('not-found', `There is nothing in ${path}/.`))
  }
  const page = pageOf(all, request)
  if (!page.ok) return page
  const { items, total, next } = page.value
  const described = await describeVersions(parts, path, items)
  if (!described.ok) return described
  const entries = await withNewestVersions(parts, scope, described.value)
  return entries.ok ? ok({ path, entries: entries.value, total, next, isIndexing }) : entries
}

/**
 * Sets each artifact's version to the newest that builds can resolve. The catalog has only the
 * highest stored version.
 */
async function withNewestVersions(
  { reader }: SearchParts,
  scope: Scope,
  page: readonly BrowseEntry[],
): Promise<Result<BrowseEntry[], Refusal>> {
  const entries: BrowseEntry[] = []
  for (const entry of page) {
    const places = { artifactDirectory: entry.path, repositories: entry.repositories }
    const newest =
      entry.kind === 'artifact' ? await newestVersion(reader, scope, places) : ok(undefined)
    if (!newest.ok) return newest
    entries.push(newest.value === undefined ? entry : { ...entry, version: newest.value })
  }
  return ok(entries)
}

function summarizeDirectories(
  scope: Scope,
  lines: readonly StoredCatalogEntry[],
  base: string,
): BrowseEntry[] {
  const byName = Map.groupBy(lines, ({ artifactDirectory }) => {
    const slash = artifactDirectory.indexOf('/', base.length)
    return artifactDirectory.slice(base.length, slash < 0 ? undefined : slash)
  })
  const entries = Array.from(byName, ([name, below]) =>
    summarizeDirectory(scope, below, base, name),
  )
  return entries.sort((a, b) => compareText(a.name, b.name))
}

/** Sums up the catalog lines of the subdirectory `name`, as an artifact or as a plain directory. */
function summarizeDirectory(
  scope: Scope,
  below: readonly StoredCatalogEntry[],
  base: string,
  name: string,
): BrowseEntry {
  const path = base + name
  const artifacts = below.filter(isArtifactLine)
  const ownLines = artifacts.filter(({ artifactDirectory }) => artifactDirectory === path)
  const amounts = {
    name,
    path,
    files: below.reduce((sum, { files }) => sum + files, 0),
    bytes: below.reduce((sum, { bytes }) => sum + bytes, 0),
    updatedMs: below.reduce((latest, { updatedMs }) => Math.max(latest, updatedMs), 0),
    repositories: [...new Set(below.map(({ repository }) => repository))].sort(),
  }
  // A proxy's loose files count as part of the artifact: they are its upstream's metadata.
  const belongsToArtifact = (line: StoredCatalogEntry) => {
    if (line.artifactDirectory !== path) return false
    if (isArtifactLine(line)) return true
    return scope
      .membersFor(path)
      .some((member) => member.name === line.repository && member.type === 'proxy')
  }
  // An artifact that is also a group, like com/acme/shop with com.acme.shop:cart, is shown as a
  // directory, so that users can enter it.
  if (ownLines.length === 0 || !below.every(belongsToArtifact)) {
    const count = new Set(artifacts.map(({ artifactDirectory }) => artifactDirectory)).size
    return { ...amounts, kind: 'directory', artifacts: count }
  }
  const versions = ownLines.map(({ latest }) => latest)
  const version = versions.length === 1 ? versions[0] : latestOf(versions)
  return { ...amounts, kind: 'artifact', artifact: formatGa(idsOf(path)), version }
}

/** Reports whether a catalog line describes an artifact, not loose files outside Maven's layout. */
function isArtifactLine({ versions }: StoredCatalogEntry): boolean {
  return versions > 0
}

/** Replaces the versions in a page by their entries. */
async function describeVersions(
  { store, policy }: SearchParts,
  artifactDirectory: string,
  page: readonly (BrowseEntry | HeldVersion)[],
): Promise<Result<BrowseEntry[], Refusal>> {
  const versions = page.filter((each) => 'holders' in each)
  const read = await readPage(store, versions)
  if (!read.ok) return read
  const filesOf = new Map(read.value.map(({ version, files }) => [version, files]))
  const describe = ({ version: name }: HeldVersion): BrowseEntry => {
    const files = filesOf.get(name) ?? []
    return {
      name,
      kind: 'version',
      path: `${artifactDirectory}/${name}`,
      ...summaryOf(files),
      artifact: formatGa(idsOf(artifactDirectory)),
      blocked: blockOnVersion(policy, files),
    }
  }
  return ok(page.map((each) => ('holders' in each ? describe(each) : each)))
}

async function listVersionFiles(
  { store, policy }: SearchParts,
  scope: Scope,
  directory: string,
): Promise<Result<BrowseEntry[], Refusal>> {
  const artifactDirectory = parentOf(directory)
  if (artifactDirectory === '') return ok([])
  const version = directory.slice(artifactDirectory.length + 1)
  const versions = await readVersions(store, scope.placesOf(artifactDirectory), version)
  if (!versions.ok) return versions
  const entries = (versions.value.get(version) ?? []).map((file) => ({
    ...fileEntry(file.repository, file.place.path, file.stored.record),
    blocked: blockOnFile(policy, file),
  }))
  return ok(entries.sort((a, b) => compareText(a.name, b.name)))
}

async function listLooseFiles(
  { store, policy }: SearchParts,
  { repository, artifactDirectory }: StoredCatalogEntry,
): Promise<Result<BrowseEntry[], Refusal>> {
  const entries: BrowseEntry[] = []
  for await (const found of streamVersions(store, repository, artifactDirectory)) {
    if (!found.ok) return found
    if (found.value.version !== undefined) continue
    for (const { sortKey, value } of found.value.files) {
      const record = decodeRecord(value)
      const isShown = policy.isShown({ repository, layout: parseLayout(sortKey), record })
      if (isShown) entries.push(fileEntry(repository, sortKey, record))
    }
  }
  return ok(entries)
}

function fileEntry(repository: string, path: string, record: FileRecord): BrowseEntry {
  return {
    name: path.slice(path.lastIndexOf('/') + 1),
    kind: 'file',
    path,
    files: 1,
    bytes: record.sizeBytes,
    updatedMs: record.timeMs,
    repositories: [repository],
  }
}
