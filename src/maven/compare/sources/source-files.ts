/** Lists and reads the files of a sources jar, and finds the file that declares a class. */
import type { ArchiveLocation, EntryText, SourceList } from '../../../api-types/sources.ts'
import { topLevelClassOf } from '../../../base/stack-frames.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { blockOnFile, fileOfKind, type VersionFile } from '../../read/stored-versions.ts'
import { orRefusal, ReadFailure } from '../../store/read-failure.ts'
import { type Archive, readEntryText, unpackEntry } from '../archive.ts'
import { parseClass } from '../classes/parse-class.ts'
import { fail, type StoredArchive, type VisibleFiles } from '../visible-files.ts'

export async function openSources(files: VisibleFiles, gav: Gav): Promise<StoredArchive> {
  const file = await files.find({ ...gav, classifier: 'sources', extension: 'jar' })
  return files.open(file ?? fail('not-found', `No sources jar was found for ${formatGav(gav)}.`))
}

/** Opens a jar of a stored version, unless it is missing, blocked or damaged. Asks no upstream. */
export async function openStored(
  files: VisibleFiles,
  stored: readonly VersionFile[],
  classifier?: string,
): Promise<Archive | undefined> {
  const file = fileOfKind(stored, 'jar', classifier)
  if (file === undefined || blockOnFile(files.parts.policy, file) !== undefined) return undefined
  const jar = await orRefusal(files.open(file))
  if (!jar.ok && jar.error.kind === 'unavailable') throw new ReadFailure(jar.error)
  return jar.ok ? jar.value : undefined
}

export async function listSourceFiles(
  files: VisibleFiles,
  gav: Gav,
  className: string | undefined,
): Promise<SourceList> {
  const { entries, location } = await openSources(files, gav)
  // Skip names with empty, `.` or `..` segments, whose links would lead out of the jar.
  const paths = [...entries.keys()].filter((path) => !/(?:^|\/)\.{0,2}(?:\/|$)/.test(path)).sort()
  const openJar = async () => {
    const file = await files.find({ ...gav, extension: 'jar' })
    return file && files.open(file)
  }
  const match = className && (await findSourceOf(paths, className, openJar))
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

type OpenJar = () => Promise<Archive | undefined>

/** Reports whether a sources jar declares the class, and not just a namesake in another package. */
export async function hasSourceOf(sources: Archive, className: string, openJar: OpenJar) {
  const path = await findSourceOf([...sources.entries.keys()], className, openJar)
  if (path === undefined) return false
  const packageName = className.split('.').slice(0, -1).join('.')
  const directory = path.split('/').slice(0, -1).join('.')
  return !path.endsWith('.java') || directory.endsWith(packageName)
}

/**
 * Finds the source file of a class. Kotlin and Scala tie neither the file's name to the class nor
 * its directory to the package, so this takes the name from the class file, and picks the directory
 * that is most like the package.
 */
async function findSourceOf(paths: readonly string[], className: string, openJar: OpenJar) {
  const segments = topLevelClassOf(className).split('.')
  const conventional = `${segments.join('/')}.java`
  if (paths.includes(conventional)) return conventional
  const simpleName = segments.pop()
  const recorded = await orRefusal(readSourceFileName(className, openJar))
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

async function readSourceFileName(className: string, openJar: OpenJar) {
  const jar = await openJar()
  if (jar === undefined) return undefined
  const entry = classEntryOf(jar, className)
  const bytes = entry && (await unpackEntry(jar.zip, entry))
  return bytes?.ok ? parseClass(bytes.value, 'declarations')?.sourceFile : undefined
}
