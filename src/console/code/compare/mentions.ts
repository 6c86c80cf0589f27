/** Reports whether a row has the lower-case `text` in any of its values. */
export function mentions(value: unknown, text: string): boolean {
  // A value such as `would-break` is shown with a space.
  if (typeof value === 'string')
    return `${value}\n${value.replaceAll('-', ' ')}`.toLowerCase().includes(text)
  return Object.values(value ?? {}).some((part) => mentions(part, text))
}
