/** The download statistics of one version, and how they are merged. */

export type User = { readonly name: string; readonly lastMs: number }

export type Downloads = {
  /** Downloads of jars and other files that builds use. */
  readonly downloads: number
  /** POM downloads. Builds also read the POM of a version that loses a dependency conflict. */
  readonly pomDownloads: number
  /** Time of the last request for any file of the version. */
  readonly lastMs: number
  /** `[downloads, pomDownloads]` by UTC day, such as `2024-01-31`. Days without any are omitted. */
  readonly days: Readonly<Record<string, readonly [number, number]>>
  /** The version's users, most recent first. */
  readonly users: readonly User[]
}

export const NO_DOWNLOADS: Downloads = {
  downloads: 0,
  pomDownloads: 0,
  lastMs: 0,
  days: {},
  users: [],
}

/** Days of history: a year, plus the same month of the previous year. */
const DAYS_MAX = 400

/** Users kept per version. This shows which teams use it, and keeps a record below about 20 KB. */
export const USERS_MAX = 50

/** Merges two statistics. It is commutative, so the order in which nodes write does not matter. */
export function mergeDownloads(a: Downloads, b: Downloads): Downloads {
  return {
    downloads: a.downloads + b.downloads,
    pomDownloads: a.pomDownloads + b.pomDownloads,
    lastMs: Math.max(a.lastMs, b.lastMs),
    days: mergeDays(a.days, b.days),
    users: mergeUsers(a.users, b.users),
  }
}

/** Adds up the counts of each day, and keeps the latest days. */
function mergeDays(a: Downloads['days'], b: Downloads['days']): Downloads['days'] {
  const days = new Map(Object.entries(a))
  for (const [day, [downloads, poms]] of Object.entries(b)) {
    const [otherDownloads, otherPoms] = days.get(day) ?? [0, 0]
    days.set(day, [otherDownloads + downloads, otherPoms + poms])
  }
  const oldestFirst = [...days].sort(([x], [y]) => (x < y ? -1 : 1))
  return Object.fromEntries(oldestFirst.slice(-DAYS_MAX))
}

/** Returns the most recent users, each with the time of their latest request. */
function mergeUsers(a: readonly User[], b: readonly User[]): readonly User[] {
  const oldestFirst = [...a, ...b].sort((x, y) => x.lastMs - y.lastMs)
  const latestByName = new Map(oldestFirst.map((user) => [user.name, user]))
  return [...latestByName.values()]
    .sort((x, y) => y.lastMs - x.lastMs || (x.name < y.name ? -1 : 1))
    .slice(0, USERS_MAX)
}
