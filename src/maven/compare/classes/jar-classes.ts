/** Reads the classes of a jar in small steps, and in bounded memory. */
import type { ClassOutline } from '../../../api-types/compare.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Archive, unpackEntry, withReadAhead } from '../archive.ts'
import type { MemberName } from './declarations.ts'
import type { Classes } from './hierarchy.ts'
import { type Depth, parseClass } from './parse-class.ts'
import { classesInDescriptor, type Reference } from './references.ts'
import type { Pause } from './steps.ts'

export type JarClasses = {
  readonly classes: Classes
  /** The references of each class, other than those to the JDK. */
  readonly references: ReadonlyMap<string, readonly Reference[]>
  /** The classes that these references name, as owners or in descriptors. */
  readonly mentioned: ReadonlySet<string>
  /** Whether the jar has variants of classes for newer Java versions, which were not read. */
  readonly isMultiRelease: boolean
}

/** Limit on the estimated memory for the classes of one jar. Guava takes a few megabytes. */
export const RETAINED_BYTES_MAX = 64 * 1_024 * 1_024

/** Limit on the class files of one jar, which take some seconds to read at this size. */
const UNPACKED_BYTES_MAX = 512 * 1_024 * 1_024

/** Estimated memory for a member or reference, without its names. */
const ITEM_BYTES = 80

/** Reading pauses after this many bytes, which is about ten classes. */
const PAUSE_INTERVAL_BYTES = 32 * 1_024

export const TOO_MANY_CLASSES = 'has too many classes and members to be compared'

/**
 * Returns all classes, or a phrase to append to the jar's name. It never returns only some of them,
 * because the others would appear to have been removed.
 */
export async function readClasses(
  jar: Archive,
  depth: Depth,
  pause: Pause,
): Promise<Result<JarClasses, string>> {
  const all = [...jar.entries].filter(([path]) => /(?<!(?:module|package)-info)\.class$/.test(path))
  const files = all.filter(([path]) => !path.startsWith('META-INF/versions/'))
  const zip = withReadAhead(jar.zip)
  const classes = new Map<string, ClassOutline>()
  const references = new Map<string, Reference[]>()
  const mentioned = new Set<string>()
  let retainedBytes = 0
  let unpackedBytes = 0
  let nextPauseBytes = 0
  for (const [path, entry] of files.sort(([, a], [, b]) => a.offset - b.offset)) {
    if (unpackedBytes >= nextPauseBytes) {
      await pause()
      nextPauseBytes = unpackedBytes + PAUSE_INTERVAL_BYTES
    }
    const bytes = await unpackEntry(zip, entry)
    const parsed = bytes.ok ? parseClass(bytes.value, depth) : undefined
    if (parsed === undefined) {
      const reason = !bytes.ok && bytes.error === 'too-large' ? 'too large' : 'damaged'
      return err(`has a class file that is ${reason}: ${path}`)
    }
    const { outline } = parsed
    const used = parsed.references.filter(({ owner }) => !owner.startsWith('java/'))
    unpackedBytes += Math.max(entry.sizeBytes, entry.storedBytes)
    retainedBytes += retainedBytesOf(outline, used)
    if (retainedBytes > RETAINED_BYTES_MAX || unpackedBytes > UNPACKED_BYTES_MAX) {
      return err(TOO_MANY_CLASSES)
    }
    // A class file in another directory is only a resource.
    if (path.replace(/^(?:WEB|BOOT)-INF\/classes\//, '') !== `${outline.name}.class`) continue
    classes.set(outline.name, outline)
    references.set(outline.name, used)
    for (const { owner, member } of used) {
      mentioned.add(owner)
      for (const name of classesInDescriptor(member?.descriptor ?? '')) mentioned.add(name)
    }
  }
  return ok({ classes, references, mentioned, isMultiRelease: files.length < all.length })
}

function retainedBytesOf(outline: ClassOutline, references: readonly Reference[]): number {
  const { name, superclass = '', interfaces, members } = outline
  const lengthOf = (member?: MemberName) =>
    member ? member.name.length + member.descriptor.length : 0
  const lengths = [
    ...[name, superclass, ...interfaces].map(({ length }) => length),
    ...members.map(lengthOf),
    ...references.map(({ owner, member }) => owner.length + lengthOf(member)),
  ]
  return lengths.reduce((sum, length) => sum + ITEM_BYTES + length, 0)
}
