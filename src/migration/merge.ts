/** Three-way merge of configurations, in which our changes win conflicts. Does no I/O. */
import type { RepositoryEntry } from '../configuration/configuration.ts'

type Fields = Readonly<Record<string, unknown>>

export type MergedEntry = {
  readonly entry: RepositoryEntry
  /** Settings that both sides have changed to different values. */
  readonly conflicts: readonly string[]
}

/** Applies the changes from `base` to `theirs` onto `ours`. On a conflict, `ours` wins. */
export function mergeEntry(base: Fields, theirs: Fields, ours: Fields): MergedEntry {
  const conflicts: string[] = []
  const mergeField = (key: string) => {
    const before = base[key]
    const their = theirs[key]
    const our = ours[key]
    if (isSame(before, our)) return their
    if (isSame(before, their) || isSame(their, our)) return our
    if (Array.isArray(their) && Array.isArray(our)) {
      return mergeList(Array.isArray(before) ? before : [], their, our)
    }
    conflicts.push(key)
    return our
  }
  const keys = new Set([...Object.keys(theirs), ...Object.keys(ours)])
  const fields = [...keys].map((key) => [key, mergeField(key)])
  const definedFields = fields.filter(([, value]) => value !== undefined)
  return { entry: Object.fromEntries(definedFields), conflicts }
}

/**
 * Merges lists, applying both sides' additions and removals. Uses their order unless we reordered.
 */
export function mergeList<T>(base: readonly T[], theirs: readonly T[], ours: readonly T[]): T[] {
  const isInBoth = (item: T) => theirs.includes(item) && ours.includes(item)
  const isKept = (item: T) => !base.includes(item) || isInBoth(item)
  const common = (list: readonly T[]) =>
    list.filter((item) => base.includes(item) && ours.includes(item))
  const isReordered = !isSame(common(base), common(ours))
  const [first, second] = isReordered ? [ours, theirs] : [theirs, ours]
  const merged = first.filter(isKept)
  // An item that only the second list has is inserted after all items that precede it there.
  let insertIndex = 0
  for (const item of second.filter(isKept)) {
    if (!merged.includes(item)) merged.splice(insertIndex, 0, item)
    insertIndex = Math.max(insertIndex, merged.indexOf(item) + 1)
  }
  return merged
}

export function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

/** Returns the fields whose keys pass `test`. */
export function pick<T extends object>(fields: T, test: (key: string) => boolean): Partial<T> {
  return Object.fromEntries(Object.entries(fields).filter(([key]) => test(key))) as Partial<T>
}

/** Removes members that will not exist from each group, and drops groups that become empty. */
export function withExistingMembers(
  repositories: ReadonlyMap<string, RepositoryEntry>,
  existing: ReadonlyMap<string, unknown>,
): Map<string, RepositoryEntry> {
  const exists = (name: string) => repositories.has(name) || existing.has(name)
  const kept = new Map<string, RepositoryEntry>()
  for (const [name, entry] of repositories) {
    const members = entry.members?.filter(exists)
    if (members === undefined) kept.set(name, entry)
    else if (members.length > 0) kept.set(name, { ...entry, members })
  }
  return kept.size === repositories.size ? kept : withExistingMembers(kept, existing)
}
