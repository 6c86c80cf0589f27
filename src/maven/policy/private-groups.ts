import type { FileRecord, Origin } from '../store/record.ts'

export type CopyRecord = Pick<FileRecord, 'timeMs' | 'isBrought'> & {
  readonly origin?: Partial<Origin>
  /** For a fetched file, its proxy. */
  readonly publisher?: string
}

/** The one of these groupIds in or below which a directory lies. */
export function coveringGroup(groups: readonly string[], directory: string): string | undefined {
  return groups.find((each) => `${directory}/`.startsWith(`${each.replaceAll('.', '/')}/`))
}

/**
 * Whether a request made this server fetch the file. Records of 0.4.0 lack `isBrought`, but only a
 * file that was brought was last checked at its upstream before it came here.
 */
export function isFetched({ origin, timeMs, isBrought }: CopyRecord): boolean {
  return origin !== undefined && !isBrought && (origin.checkedMs ?? timeMs) >= timeMs
}
