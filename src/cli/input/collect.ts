/** Collects the values of a repeatable flag, in order. */
export function collect(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value]
}
