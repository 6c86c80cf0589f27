import type { FileRecord, Origin } from '../store/record.ts'

export type CopyRecord = Pick<FileRecord, 'timeMs' | 'isBrought'> & {
  readonly origin?: Partial<Origin>
}

/** Returns the first of these groupIds that contains the directory, directly or in a subgroup. */
export function coveringGroup(groups: readonly string[], directory: string): string | undefined {
  return groups.find((each) => `${directory}/`.startsWith(`${each.replaceAll('.', '/')}/`))
}

/**
 * Reports whether this server fetched the file itself, as opposed to importing it. An import sets
 * `isBrought`, except in records from 0.4.0. Such an import is recognised by its last upstream
 * check (`checkedMs`), which is earlier than the record.
 */
export function isFetched({ origin, timeMs, isBrought }: CopyRecord): boolean {
  if (origin === undefined || isBrought) return false
  const { checkedMs = timeMs } = origin
  return checkedMs >= timeMs
}
