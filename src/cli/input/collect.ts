/** The parser of a flag that may be repeated: its values in their order. */
export function collect(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value]
}
