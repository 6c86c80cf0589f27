import { structuredPatch } from 'diff'
import { highlightLines, type Token } from '../highlight.ts'

/** A line of a diff. A removed line has no new number, and an added line no old number. */
export type DiffRow = {
  readonly oldLine: number | undefined
  readonly newLine: number | undefined
  readonly tokens: readonly Token[] | undefined
}

/** A diff blocks the page, and its time grows with the square of the changed lines. */
const TIMEOUT_MS = 2_000

/** Returns the rows of each hunk, or undefined if the texts differ too much. */
export function diffRows(before: string, after: string, path: string): DiffRow[][] | undefined {
  const options = { context: 3, timeout: TIMEOUT_MS }
  const patch = structuredPatch(path, path, before, after, undefined, undefined, options)
  // Highlight the whole files, because a hunk may begin inside a comment.
  const oldLines = highlightLines(before, path)
  const newLines = highlightLines(after, path)
  return patch?.hunks.map(({ oldStart, newStart, lines }) => {
    let nextOld = oldStart
    let nextNew = newStart
    // A backslash begins the remark that a file does not end with a newline.
    const signs = lines.map((line) => line[0]).filter((sign) => sign !== '\\')
    return signs.map((sign) => {
      const tokens = sign === '-' ? oldLines[nextOld - 1] : newLines[nextNew - 1]
      const oldLine = sign === '+' ? undefined : nextOld++
      const newLine = sign === '-' ? undefined : nextNew++
      return { oldLine, newLine, tokens }
    })
  })
}
