/** Describes old and new values for the audit log. */
import { redact } from './redaction.ts'

type Fields = Readonly<Record<string, unknown>>

/** Of a longer list, only the differences are shown, so that it cannot crowd out other fields. */
const LIST_ITEMS_MAX = 10

/**
 * Describes the fields that differ, as in `keep_versions: 5 -> 1; password: changed`. Only `listed`
 * fields show their values, so a new field cannot leak a secret. Returns undefined if none differs.
 */
export function describeChanges(
  before: Fields,
  after: Fields,
  listed: readonly string[] = Object.keys({ ...before, ...after }),
): string | undefined {
  const [olds, news] = [new Map(Object.entries(before)), new Map(Object.entries(after))]
  const changes = Object.keys({ ...before, ...after }).flatMap((name) => {
    const [from, to] = [olds.get(name), news.get(name)]
    if (JSON.stringify(from) === JSON.stringify(to)) return []
    if (!listed.includes(name)) return `${name}: ${to === undefined ? 'removed' : 'changed'}`
    return `${name}: ${show(from, to)} -> ${show(to, from)}`
  })
  return changes.join('; ') || undefined
}

function show(value: unknown, other: unknown): string {
  if (!Array.isArray(value)) return String(redact(value ?? 'not set'))
  const isLong = Array.isArray(other) && Math.max(value.length, other.length) > LIST_ITEMS_MAX
  const items = isLong ? ['...', ...value.filter((item) => !other.includes(item))] : value
  return items.join(', ') || 'none'
}
