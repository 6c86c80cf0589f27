/** Describes a local jar for a comparison. Neither its code nor its sources are uploaded. */
import { existsSync, openAsBlob } from 'node:fs'
import type { LocalJarHead, LocalJarLine } from '../../../api-types/compare.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { readDirectory, type ZipSource } from '../../../base/zip-reader.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { type Archive, DIRECTORY_LIMITS, readClasses } from '../../../maven/index.ts'
import { readLocalJar } from '../../input/local-jar.ts'

type DescribedJar = Pick<LocalJarHead, 'inventory' | 'isMultiRelease'> & {
  readonly lines: readonly LocalJarLine[]
  /** The sources jar that Maven and Gradle put next to the jar. */
  readonly sources: Archive | undefined
}

export async function describeLocalJar(path: string): Promise<Result<DescribedJar, Failure>> {
  const inventory = await readLocalJar(path)
  if (!inventory.ok) return inventory
  const jar = await openLocalArchive(path)
  if (!jar.ok) return jar
  const read = await readClasses(jar.value, () => Promise.resolve())
  if (!read.ok) return err(refused(`${path} ${read.error}`))
  const sourcesPath = `${path.replace(/\.\w+$/, '')}-sources.jar`
  const sources = existsSync(sourcesPath) ? await openLocalArchive(sourcesPath) : ok(undefined)
  if (!sources.ok) return sources
  const { classes, isMultiRelease } = read.value
  const lines: LocalJarLine[] = Array.from(classes.values(), (outline) => ({ outline }))
  for (const [source, { sizeBytes, crc32 }] of sources.value?.entries ?? []) {
    lines.push({ source, sizeBytes, crc32 })
  }
  return ok({ inventory: inventory.value, isMultiRelease, lines, sources: sources.value })
}

export async function openLocalArchive(path: string): Promise<Result<Archive, Failure>> {
  try {
    const file = await openAsBlob(path)
    const zip: ZipSource = {
      sizeBytes: file.size,
      read: ({ start, end }) => file.slice(start, end).bytes(),
    }
    const entries = await readDirectory(zip, DIRECTORY_LIMITS)
    if (entries.ok) return ok({ zip, entries: new Map(entries.value) })
    const reason =
      entries.error === 'too-many' ? 'has too many entries to be compared' : 'is not an intact jar'
    return err(refused(`${path} ${reason}`))
  } catch (cause) {
    return err(fileFailure(path, cause))
  }
}
