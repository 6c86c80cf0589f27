/**
 * Finds the libraries that contain a class. The index has only hosted classes, so a cached library
 * is found by opening the jars whose coordinates are most like the class's package.
 */
import type { ClassHolder } from '../../../api-types/sources.ts'
import { topLevelClassOf } from '../../../base/stack-frames.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import { sortVersions } from '../../model/version.ts'
import {
  blockOnFile,
  fileOfKind,
  readVersions,
  type VersionFile,
} from '../../read/stored-versions.ts'
import { search } from '../../search/search.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { Archive } from '../archive.ts'
import type { Pause } from '../classes/steps.ts'
import type { VisibleFiles } from '../visible-files.ts'
import { classEntryOf, hasSourceOf, openStored } from './source-files.ts'

/** Hosted jars that one request lists: a shaded jar for each service of a large company. */
const HOSTED_MAX = 500

/** Further libraries that one request examines. Opening a jar takes a few milliseconds. */
const CANDIDATES_MAX = 40

/** Versions of a library in which to look for a class that an upgrade may have removed. */
const VERSIONS_MAX = 5

/** Words that say nothing about which library a package belongs to. */
const COMMON_WORDS = new Set(['com', 'org', 'io', 'net', ''])

/** Score of an artifact whose name begins the jar's name. It exceeds any count of shared words. */
const NAMED_SCORE = 1_000

type Wanted = { readonly className: string; readonly jar?: string | undefined }

const SOURCE_ORDER: readonly ClassHolder['source'][] = ['stored', 'not-fetched', 'none']

/** Lists the libraries with the class: those with sources first, and among them the most used. */
export async function findClassHolders(
  files: VisibleFiles,
  request: Wanted,
  pause: Pause,
): Promise<ClassHolder[]> {
  const wanted = { ...request, className: topLevelClassOf(request.className) }
  const query = { text: wanted.className, limit: HOSTED_MAX }
  const { hits } = orThrow(await search(files.parts.search, files.scope, query))
  const hosted = hits.filter(({ classes }) => classes?.includes(wanted.className))
  const indexed = new Map(hosted.map((hit) => [artifactDirectoryOf(hit), hit.version]))
  const candidates = await rankCandidates(files, wanted)
  const others = candidates.filter((it) => !indexed.has(it)).slice(0, CANDIDATES_MAX)
  const popularityOf = await files.parts.search.popularity.current()
  const found: { holder: ClassHolder; rank: number; popularity: number }[] = []
  for (const artifactDirectory of [...indexed.keys(), ...others]) {
    await pause()
    const holder = await examine(files, artifactDirectory, wanted, indexed.get(artifactDirectory))
    if (holder === undefined) continue
    const { repositories } = files.scope.placesOf(artifactDirectory)
    const scores = repositories.map((repository) => popularityOf({ repository, artifactDirectory }))
    found.push({ holder, rank: rankOf(holder), popularity: Math.max(...scores) })
  }
  found.sort((a, b) => a.rank - b.rank || b.popularity - a.popularity)
  return found.map(({ holder }) => holder)
}

/** Ranks the frame's own jar first, unless it lacks the source, as a shaded jar does. */
function rankOf({ isNamed, source }: ClassHolder): number {
  return isNamed && source !== 'none' ? -1 : SOURCE_ORDER.indexOf(source)
}

function wordsOf(name: string): Set<string> {
  const words = name.toLowerCase().split(/[^a-z]+/)
  return new Set(words.filter((word) => !COMMON_WORDS.has(word)))
}

async function rankCandidates({ parts, scope }: VisibleFiles, { className, jar }: Wanted) {
  const packageWords = [...wordsOf(className.slice(0, className.lastIndexOf('.') + 1))]
  const scores = new Map<string, number>()
  const listed = await parts.search.catalog.forEach((entry) => {
    const { artifactDirectory } = entry
    const isNamed = jar?.startsWith(`${idsOf(artifactDirectory).artifactId}-`)
    if (!isNamed && !packageWords.some((word) => artifactDirectory.includes(word))) return
    if (entry.versions === 0 || !scope.sees(entry)) return
    const words = wordsOf(artifactDirectory)
    const shared = packageWords.filter((word) => words.has(word)).length
    // Among equals, the shorter name is more likely the main library.
    scores.set(artifactDirectory, (isNamed ? NAMED_SCORE : 0) + shared + 1 / (words.size + 2))
  })
  orThrow(listed)
  const ranked = [...scores].sort(([, a], [, b]) => b - a)
  return ranked.map(([artifactDirectory]) => artifactDirectory)
}

/**
 * Looks for the class in the version that the jar's name gives, or else in the version for which it
 * is indexed, or else in the highest versions.
 */
async function examine(
  files: VisibleFiles,
  artifactDirectory: string,
  { className, jar }: Wanted,
  indexedVersion: string | undefined,
): Promise<ClassHolder | undefined> {
  const { store, policy } = files.parts
  const ids = idsOf(artifactDirectory)
  const only = jar?.startsWith(`${ids.artifactId}-`) ? undefined : indexedVersion
  const versions = orThrow(await readVersions(store, files.scope.placesOf(artifactDirectory), only))
  const usable = sortVersions(versions.keys()).filter((version) => {
    const file = fileOfKind(versions.get(version) ?? [], 'jar')
    return file !== undefined && blockOnFile(policy, file) === undefined
  })
  const named = usable.find((version) => jar === `${ids.artifactId}-${version}.jar`)
  const fallbacks = indexedVersion ? [indexedVersion] : usable.slice(-VERSIONS_MAX).reverse()
  for (const version of new Set([named, ...fallbacks])) {
    if (version === undefined) continue
    const stored = versions.get(version) ?? []
    if (version !== indexedVersion) {
      const archive = await openStored(files, stored)
      if (archive === undefined) continue
      if (version !== named && !hasPackageOf(archive, className)) break
      if (classEntryOf(archive, className) === undefined) continue
    }
    const { isHosted, source } = await locateSource(files, stored, className)
    return { ...ids, version, isNamed: version === named, isHosted, source }
  }
  return undefined
}

function hasPackageOf({ entries }: Archive, className: string): boolean {
  const directory = className.slice(0, className.lastIndexOf('.') + 1).replaceAll('.', '/')
  return [...entries.keys()].some((path) => path.includes(directory))
}

async function locateSource(
  files: VisibleFiles,
  stored: readonly VersionFile[],
  className: string,
): Promise<Pick<ClassHolder, 'isHosted' | 'source'>> {
  const isHosted = files.parts.repositories
    .hosted()
    .some(({ name }) => name === stored[0]?.repository)
  const sources = await openStored(files, stored, 'sources')
  if (sources === undefined) return { isHosted, source: isHosted ? 'none' : 'not-fetched' }
  const hasSource = await hasSourceOf(sources, className, () => openStored(files, stored))
  return { isHosted, source: hasSource ? 'stored' : 'none' }
}
