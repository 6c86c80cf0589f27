/** Reads the classes of a jar in small steps, and in bounded memory. */
import type { ClassOutline } from '../../../api-types/compare.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import type { ZipSource } from '../../../base/zip-reader.ts'
import { type Archive, unpackEntry, unpackTogether, withReadAhead } from '../archive.ts'
import { type KotlinFacts, markInternal } from '../kotlin/internal.ts'
import type { Classes } from './hierarchy.ts'
import { PackedOutline } from './packed-outline.ts'
import { parseClass } from './parse-class.ts'
import { type Pause, runSteps } from './steps.ts'

export type JarClasses = {
  readonly classes: Classes
  /** Whether the jar has variants of classes for newer Java versions, which were not read. */
  readonly isMultiRelease: boolean
}

/** Limit on the estimated memory for the classes of one jar. Guava takes a few megabytes. */
export const RETAINED_BYTES_MAX = 64 * 1_024 * 1_024

/** Limit on the class files of one jar, which take some seconds to read at this size. */
const UNPACKED_BYTES_MAX = 512 * 1_024 * 1_024

/** Estimated memory for a member, without its names. */
const ITEM_BYTES = 80

/** Reading pauses after this many bytes, which is about ten classes. */
const PAUSE_INTERVAL_BYTES = 32 * 1_024

export const TOO_MANY_CLASSES = 'has too many classes and members to be compared'

/**
 * Returns all classes, or a phrase to append to the jar's name. It never returns only some of them,
 * because the others would appear to have been removed.
 */
export async function readClasses(jar: Archive, pause: Pause): Promise<Result<JarClasses, string>> {
  const all = classFilesOf(jar)
  const files = all.filter(([path]) => !isVersioned(path))
  const classes = new Map<string, ClassOutline>()
  const facts = new Map<string, KotlinFacts>()
  let retainedBytes = 0
  const problem = await visitClasses(jar.zip, files, pause, (bytes, path) => {
    const parsed = parseClass(bytes, 'api')
    if (parsed === undefined) return 'damaged'
    const { outline, kotlin } = parsed
    const packed = PackedOutline.of(outline)
    // Unusual characters take several bytes each.
    retainedBytes += Math.max(retainedBytesOf(outline), packed.packedBytes)
    if (kotlin) retainedBytes += bytesOfNames(kotlin.members, kotlin.delegates)
    if (retainedBytes > RETAINED_BYTES_MAX) return 'too-many'
    if (!isPathOf(outline.name, path)) return undefined
    classes.set(outline.name, packed)
    if (kotlin) facts.set(outline.name, kotlin)
    return undefined
  })
  if (problem !== undefined) return err(problem)
  await runSteps(markInternal(classes, facts), pause, (type) =>
    classes.set(type.name, PackedOutline.of(type)),
  )
  return ok({ classes, isMultiRelease: files.length < all.length })
}

/** Lists the class files in the order in which they are stored. */
export function classFilesOf({ entries }: Archive): [string, ZipEntry][] {
  const files = [...entries].filter(([path]) => /(?<!(?:module|package)-info)\.class$/.test(path))
  return files.sort(([, a], [, b]) => a.offset - b.offset)
}

export function isVersioned(path: string): boolean {
  return path.startsWith('META-INF/versions/')
}

/** Reports whether a class is loaded from this path. Elsewhere, its file is only a resource. */
export function isPathOf(className: string, path: string): boolean {
  const root = /^(?:(?:WEB|BOOT)-INF\/classes|META-INF\/versions\/\d+)\//
  return path.replace(root, '') === `${className}.class`
}

/** Unpacks each file for `visit`. A problem ends that, with a phrase to append to the jar's name. */
export async function visitClasses(
  source: ZipSource,
  files: readonly [string, ZipEntry][],
  pause: Pause,
  visit: (bytes: Uint8Array, path: string, entry: ZipEntry) => 'damaged' | 'too-many' | undefined,
): Promise<string | undefined> {
  using zip = withReadAhead(source)
  let unpackedBytes = 0
  for (const batch of batchesOf(files)) {
    await pause()
    const unpacked = await unpackTogether(
      zip,
      batch.map(([, entry]) => entry),
    )
    for (const [path, entry] of batch) {
      const ready = unpacked.get(entry)
      const bytes = ready ? ok(ready) : await unpackEntry(zip, entry)
      const problem = bytes.ok ? visit(bytes.value, path, entry) : bytes.error
      if (problem === 'damaged') return `has a class file that is damaged: ${path}`
      if (problem === 'too-large') return `has a class file that is too large: ${path}`
      unpackedBytes += Math.max(entry.sizeBytes, entry.storedBytes)
      if (problem === 'too-many' || unpackedBytes > UNPACKED_BYTES_MAX) return TOO_MANY_CLASSES
    }
  }
  return undefined
}

function* batchesOf(files: readonly [string, ZipEntry][]) {
  let start = 0
  let sizeBytes = 0
  for (const [index, [, entry]] of files.entries()) {
    sizeBytes += Math.max(entry.sizeBytes, entry.storedBytes)
    if (sizeBytes < PAUSE_INTERVAL_BYTES && index < files.length - 1) continue
    yield files.slice(start, index + 1)
    start = index + 1
    sizeBytes = 0
  }
}

export function retainedBytesOf({
  name,
  superclass = '',
  interfaces,
  members,
}: ClassOutline): number {
  return bytesOfNames(members, [name, superclass, ...interfaces])
}

function bytesOfNames(
  members: readonly { readonly name: string; readonly descriptor: string | undefined }[],
  classNames: readonly string[],
): number {
  const lengths = [
    ...members.map(({ name, descriptor = '' }) => name.length + descriptor.length),
    ...classNames.map(({ length }) => length),
  ]
  return lengths.reduce((sum, length) => sum + ITEM_BYTES + length, 0)
}
