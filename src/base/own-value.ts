/**
 * What the record itself has under a name that somebody else has chosen, and not what every object
 * has, such as `constructor`.
 */
export function ownValue<T>(record: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined
}
