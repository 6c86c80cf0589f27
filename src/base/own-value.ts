/**
 * Returns the record's own property `name`, ignoring inherited properties such as `constructor`.
 * Use it for names that come from outside.
 */
export function ownValue<T>(record: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined
}
