/**
 * A process as the system lists it. `start` distinguishes it from a later one of the same number.
 */
export type ProcessEntry = {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly start: string
  /** With that of its children that have ended. */
  readonly cpuMs: number
  /** Where the system lists it; see `memoryOf`. */
  readonly memoryBytes?: number
}

export type Identity = Pick<ProcessEntry, 'pid' | 'start'>

/**
 * The processes of `known` that still live, with all in `table` that descend from them or share a
 * group with them: an instance is the first of a group of its own.
 */
export function familyOf(
  known: readonly Identity[],
  table: readonly ProcessEntry[],
): readonly ProcessEntry[] {
  const starts = new Map(known.map(({ pid, start }) => [pid, start]))
  const family = new Set(table.filter(({ pid, start }) => starts.get(pid) === start))
  const pids = new Set([...family].map(({ pid }) => pid))
  const groups = new Set([...family].map(({ group }) => group))
  for (let before = -1; before !== family.size; ) {
    before = family.size
    for (const entry of table) {
      if (!pids.has(entry.parent) && !groups.has(entry.group)) continue
      family.add(entry)
      pids.add(entry.pid)
      groups.add(entry.group)
    }
  }
  return [...family]
}
