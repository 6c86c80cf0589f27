/**
 * Finds the libraries that contain a class. The index has only hosted classes, so a cached library
 * is found by opening the jars whose coordinates are most like the class's package.
 */
import type { ClassHolder } from '../../../api-types/sources.ts'
import { topLevelClassOf } from '../../../base/stack-frames.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { sortVersions } from '../../model/version.ts'
import { blockOnFile, fileOfKind, readVersions } from '../../read/stored-versions.ts'
import { search } from '../../search/search.ts'
import { orRefusal, orThrow, ReadFailure } from '../../store/read-failure.ts'
import type { Pause } from '../classes/steps.ts'
import type { VisibleFiles } from '../visible-files.ts'
import { classEntryOf } from './source-files.ts'

/** Libraries that one request examines. Opening a jar takes a few milliseconds. */
const CANDIDATES_MAX = 40

/** Words that say nothing about which library a package belongs to. */
const COMMON_WORDS = new Set(['com', 'org', 'io', 'net', ''])

/** Score of an artifact whose name begins the jar's name. It exceeds any count of shared words. */
const NAMED_SCORE = 1_000

type Wanted = { readonly className: string; readonly jar?: string | undefined }

export async function findClassHolders(
  files: VisibleFiles,
  request: Wanted,
  pause: Pause,
): Promise<ClassHolder[]> {
  const wanted = { ...request, className: topLevelClassOf(request.className) }
  const query = { text: wanted.className, limit: CANDIDATES_MAX }
  const { hits } = orThrow(await search(files.parts.search, files.scope, query))
  const hosted = hits
    .filter(({ classes }) => classes?.includes(wanted.className))
    .map(({ groupId, artifactId, version }) => ({ groupId, artifactId, version, isNamed: false }))
  if (hosted.length > 0 && wanted.jar === undefined) return hosted
  for (const artifactDirectory of await rankCandidates(files, wanted)) {
    await pause()
    const holder = await examine(files, artifactDirectory, wanted)
    if (holder !== undefined) return [holder]
  }
  return hosted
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
  return ranked.slice(0, CANDIDATES_MAX).map(([artifactDirectory]) => artifactDirectory)
}

/** Looks for the class in the version that the jar's name gives, or else in the highest version. */
async function examine(
  files: VisibleFiles,
  artifactDirectory: string,
  wanted: Wanted,
): Promise<ClassHolder | undefined> {
  const { store, policy } = files.parts
  const ids = idsOf(artifactDirectory)
  const stored = orThrow(await readVersions(store, files.scope.placesOf(artifactDirectory)))
  const jars = sortVersions(stored.keys()).flatMap((version) => {
    const file = fileOfKind(stored.get(version) ?? [], 'jar')
    if (file === undefined || blockOnFile(policy, file) !== undefined) return []
    return { version, file, isNamed: wanted.jar === `${ids.artifactId}-${version}.jar` }
  })
  const chosen = jars.find(({ isNamed }) => isNamed) ?? jars.at(-1)
  if (chosen === undefined) return undefined
  const jar = await orRefusal(files.open(chosen.file))
  if (!jar.ok && jar.error.kind === 'unavailable') throw new ReadFailure(jar.error)
  if (!jar.ok || classEntryOf(jar.value, wanted.className) === undefined) return undefined
  return { ...ids, version: chosen.version, isNamed: chosen.isNamed }
}
