/** Undoes what spreadsheets and mail programs do to a list on its way through a review. */

/** The narrowest width at which mail programs wrap plain text. */
const WRAP_COLUMNS_MIN = 60
const USUAL_WRAP_COLUMNS = 72

const COMMENT = /(?:^|[\s,;"])#/

/** A comment in a later cell ends with that cell, since the next may have the verdict. */
const COMMENT_CELL = /,#[^,]*|;#[^;]*|[,;\t]"#(?:[^"]|"")*"/g

/** Returns a row's text without its comment, its empty cells and the quotes around it. */
export function withoutCells(line: string): string {
  if (/^"?sep=.?"?$/.test(line)) return ''
  const [text = ''] = line.replace(COMMENT_CELL, '').split(COMMENT, 1)
  return /[^\s,;"](?:.*[^\s,;"])?/s.exec(text)?.[0] ?? ''
}

/** Blanks the lines that continue a wrapped comment. */
export function withoutWrappedComments(lines: readonly string[]): readonly string[] {
  let isInComment = false
  return lines.map((line, index) => {
    const previous = lines[index - 1]?.trimEnd() ?? ''
    const [word = ''] = line.trim().split(' ', 1)
    const isWrapped = isInComment && previous.length + word.length >= WRAP_COLUMNS_MIN
    const continues = isWrapped && !/\w:\w/.test(line)
    isInComment = continues || COMMENT.test(line)
    return continues ? '' : line
  })
}

/** Reports whether wrapping may have separated long coordinates from the `#` that rejected them. */
export function mayBeCommentedOut(coordinates: string, previousLine = ''): boolean {
  return previousLine.trim() === '#' && `# ${coordinates}`.length > USUAL_WRAP_COLUMNS
}
