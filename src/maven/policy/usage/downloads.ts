/** What is known of the downloads of one version. Pure. */

export type User = { readonly name: string; readonly lastMs: number }

export type Downloads = {
  /** Downloads of jars and other files that builds use. */
  readonly downloads: number
  /** Of the POM, which a build also reads of a version that loses a conflict. */
  readonly pomDownloads: number
  /** The last request for any file of the version. */
  readonly lastMs: number
  /** `downloads` and `pomDownloads` by day, `2024-01-31` in UTC; days without any are missing. */
  readonly days: Readonly<Record<string, readonly [number, number]>>
  /** The most recent first. */
  readonly users: readonly User[]
}

export const NO_DOWNLOADS: Downloads = {
  downloads: 0,
  pomDownloads: 0,
  lastMs: 0,
  days: {},
  users: [],
}

/** A year, and the same month before it. */
const DAYS_MAX = 400

/** Enough to tell which teams use a version. A record stays below some 20 KB. */
export const USERS_MAX = 50

/** Commutative, so that it does not matter which node writes first. */
export function mergeDownloads(a: Downloads, b: Downloads): Downloads {
  const days = new Map(Object.entries(a.days))
  for (const [day, [downloads, poms]] of Object.entries(b.days)) {
    const [earlier, earlierPoms] = days.get(day) ?? [0, 0]
    days.set(day, [earlier + downloads, earlierPoms + poms])
  }
  const byTime = [...a.users, ...b.users].sort((x, y) => x.lastMs - y.lastMs)
  const users = [...new Map(byTime.map((user) => [user.name, user])).values()]
  return {
    downloads: a.downloads + b.downloads,
    pomDownloads: a.pomDownloads + b.pomDownloads,
    lastMs: Math.max(a.lastMs, b.lastMs),
    days: Object.fromEntries([...days].sort(([x], [y]) => (x < y ? -1 : 1)).slice(-DAYS_MAX)),
    users: users
      .sort((x, y) => y.lastMs - x.lastMs || (x.name < y.name ? -1 : 1))
      .slice(0, USERS_MAX),
  }
}

export function dayOf(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 10)
}
