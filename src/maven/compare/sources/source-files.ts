/** Lists and reads the files of a sources jar, and finds the file that declares a class. */
import type { ArchiveLocation, EntryText, SourceList } from '../../../api-types/sources.ts'
import { topLevelClassOf } from '../../../base/stack-frames.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { orRefusal } from '../../store/read-failure.ts'
import { type Archive, readEntryText, unpackEntry } from '../archive.ts'
import { parseClass } from '../classes/parse-class.ts'
import { fail, type StoredArchive, type VisibleFiles } from '../visible-files.ts'

export async function openSources(files: VisibleFiles, gav: Gav): Promise<StoredArchive> {
  const file = await files.find({ ...gav, classifier: 'sources', extension: 'jar' })
  return files.open(file ?? fail('not-found', `No sources jar was found for ${formatGav(gav)}.`))
}

export async function listSourceFiles(
  files: VisibleFiles,
  gav: Gav,
  className: string | undefined,
): Promise<SourceList> {
  const { entries, location } = await openSources(files, gav)
  // Skip names with empty, `.` or `..` segments, whose links would lead out of the jar.
  const paths = [...entries.keys()].filter((path) => !/(?:^|\/)\.{0,2}(?:\/|$)/.test(path)).sort()
  const match = className && (await findSourceOf(files, gav, className, paths))
  return { version: gav.version, archive: location, files: paths, match }
}

export async function readArchiveEntry(
  files: VisibleFiles,
  location: ArchiveLocation,
  name: string,
): Promise<EntryText> {
  const file =
    (await files.findAt(location)) ?? fail('not-found', `${location.path} was not found.`)
  const { zip, entries } = await files.open(file)
  return readEntryText(zip, entries.get(name) ?? fail('not-found', `The archive has no ${name}.`))
}

/** Finds a class in a jar, a war or a Spring Boot jar. */
export function classEntryOf({ entries }: Archive, className: string) {
  const path = `${className.replaceAll('.', '/')}.class`
  return (
    entries.get(path) ??
    entries.get(`BOOT-INF/classes/${path}`) ??
    entries.get(`WEB-INF/classes/${path}`)
  )
}

/**
 * Finds the source file of a class. Kotlin and Scala tie neither the file's name to the class nor
 * its directory to the package, so this takes the name from the class file, and picks the directory
 * that is most like the package.
 */
async function findSourceOf(
  files: VisibleFiles,
  gav: Gav,
  className: string,
  paths: readonly string[],
) {
  const segments = topLevelClassOf(className).split('.')
  const conventional = `${segments.join('/')}.java`
  if (paths.includes(conventional)) return conventional
  const simpleName = segments.pop()
  const recorded = await orRefusal(readSourceFileName(files, gav, className))
  const guesses = ['java', 'kt', 'scala', 'groovy'].map((extension) => `${simpleName}.${extension}`)
  const names = recorded.ok && recorded.value ? [recorded.value] : guesses
  const packages = new Set(segments)
  const distanceOf = (path: string) =>
    path.split('/').reduce((sum, name) => sum + (packages.has(name) ? -1 : 1), 0)
  return paths
    .filter((path) => names.includes(path.slice(path.lastIndexOf('/') + 1)))
    .map((path) => ({ path, distance: distanceOf(path) }))
    .sort((a, b) => a.distance - b.distance)[0]?.path
}

async function readSourceFileName(files: VisibleFiles, gav: Gav, className: string) {
  const file = await files.find({ ...gav, extension: 'jar' })
  if (file === undefined) return undefined
  const jar = await files.open(file)
  const entry = classEntryOf(jar, className)
  const bytes = entry && (await unpackEntry(jar.zip, entry))
  return bytes?.ok ? parseClass(bytes.value, 'declarations')?.sourceFile : undefined
}
