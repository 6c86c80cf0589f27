import { plain } from '../../client/plain.ts'

/** Formats rows as aligned columns, two spaces apart. The first row contains the headings. */
export function table(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => (row[column] ?? '').length)),
  )
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  '))
}

/**
 * Formats a table as a single string. The rows may contain untrusted text: escape sequences are
 * removed, and other control characters except tabs become spaces.
 */
export function plainTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const clean = rows.map((row) => row.map(plain))
  return table([headings, ...clean])
    .map((line) => line.trimEnd())
    .join('\n')
}
