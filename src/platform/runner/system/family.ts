/** An entry of the process table. `start` distinguishes processes that reuse a pid. */
export type ProcessEntry = {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly start: string
  /** CPU time, including that of exited children. */
  readonly cpuMs: number
  /** Resident memory, if the process table includes it. See `measureMemory`. */
  readonly memoryBytes?: number
}

export type Identity = Pick<ProcessEntry, 'pid' | 'start'>

/**
 * Returns the processes in `roots` that are still running, plus all processes in `table` that
 * descend from them or share their process group. Each instance leads its own process group.
 */
export function familyOf(
  roots: readonly Identity[],
  table: readonly ProcessEntry[],
): readonly ProcessEntry[] {
  const starts = new Map(roots.map(({ pid, start }) => [pid, start]))
  const family = new Set(table.filter(({ pid, start }) => starts.get(pid) === start))
  const pids = new Set([...family].map(({ pid }) => pid))
  const groups = new Set([...family].map(({ group }) => group))
  // Repeat until nothing is added, since a child may come before its parent in the table.
  let previousSize = -1
  while (previousSize !== family.size) {
    previousSize = family.size
    for (const entry of table) {
      if (!pids.has(entry.parent) && !groups.has(entry.group)) continue
      family.add(entry)
      pids.add(entry.pid)
      groups.add(entry.group)
    }
  }
  return [...family]
}
