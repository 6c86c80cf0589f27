/** Maximum lines shown, about one screen. */
export const SHOWN_MAX = 20

/** Indents the first lines, and appends the number of omitted lines. `count` is the total. */
export function someLines(lines: readonly string[], count = lines.length): readonly string[] {
  const more = count > SHOWN_MAX ? [`and ${count - SHOWN_MAX} more`] : []
  return [...lines.slice(0, SHOWN_MAX), ...more].map((line) => `  ${line}`)
}
