import * as z from 'zod'

/** What the artifact service of one node tells of a repository of another server. */
const Told = z.object({
  name: z.string(),
  url: z.string(),
  state: z.enum(['ok', 'blocked', 'resting', 'offline']),
  waitMs: z.number().optional(),
  requests: z.record(z.string(), z.number()),
  hits: z.number(),
  misses: z.number(),
  stored: z.object({ files: z.number(), bytes: z.number() }),
  errors: z.array(z.object({ timeMs: z.number(), reason: z.string() })),
})
export type RemoteOnNode = z.output<typeof Told>

const AllTold = z.array(Told)

/** Undefined when the service does not run, or tells something else. */
export function remotesIn(told: unknown): readonly RemoteOnNode[] | undefined {
  return AllTold.safeParse(told).data
}

type Reports = {
  readonly told: readonly { readonly node: string; readonly remotes: unknown }[]
  readonly silent: readonly string[]
}

/** A repository of another server as the whole cluster sees it. Counts are since the start of each node. */
export type RemoteSummary = Pick<RemoteOnNode, 'name' | 'url' | 'state' | 'requests' | 'stored'> & {
  /** The nodes that are in this state, if not all are. */
  readonly on?: readonly string[]
  /** How long they send no requests. */
  readonly waitMs?: number
  /** Files that clients got from here, and those that had to be fetched for them. */
  readonly hits: number
  readonly misses: number
  /** From 0 to 1, once a client has asked for a file. */
  readonly hitRatio?: number
  /** The newest first. */
  readonly errors: readonly {
    readonly timeMs: number
    readonly node: string
    readonly reason: string
  }[]
  /** What mends it, while something is wrong. */
  readonly advice?: string
}

export type RemoteSummaries = {
  readonly remotes: readonly RemoteSummary[]
  /** Nodes whose part is missing. */
  readonly silent: readonly string[]
}

/** The worst state last. */
const STATES: readonly RemoteOnNode['state'][] = ['ok', 'resting', 'blocked', 'offline']

const ERRORS_MAX = 10

/** A refused password leaves the state as it is; who has just corrected it need not be told again. */
const RECENT_MS = 10 * 60_000

/** Merges what the nodes have told, ascending by name. */
export function summarise({ told, silent }: Reports, nowMs: number): RemoteSummaries {
  const known = told.map(({ node, remotes }) => ({ node, remotes: remotesIn(remotes) }))
  const each = known.flatMap(({ node, remotes }) =>
    (remotes ?? []).map((remote) => ({ ...remote, node })),
  )
  const byName = Map.groupBy(each, ({ name }) => name)
  const unclear = known.flatMap(({ node, remotes }) => (remotes === undefined ? node : []))
  return {
    remotes: [...byName.keys()].sort().map((name) => merge(byName.get(name) ?? [], nowMs)),
    silent: [...silent, ...unclear].sort(),
  }
}

type Part = RemoteOnNode & { readonly node: string }

function merge(parts: readonly Part[], nowMs: number): RemoteSummary {
  const [first] = parts as readonly [Part]
  const state = STATES.findLast((each) => parts.some((part) => part.state === each)) ?? 'ok'
  const inState = parts.filter((part) => part.state === state)
  const waitMs = Math.max(...inState.map((part) => part.waitMs ?? 0))
  const hits = sum(parts.map((part) => part.hits))
  const misses = sum(parts.map((part) => part.misses))
  const errors = parts
    .flatMap(({ node, errors }) => errors.map((error) => ({ ...error, node })))
    .sort((a, b) => b.timeMs - a.timeMs)
    .slice(0, ERRORS_MAX)
  const outcomes = new Set(parts.flatMap(({ requests }) => Object.keys(requests)))
  const advice = adviceOn(first.name, state, errors, nowMs)
  return {
    name: first.name,
    url: first.url,
    state,
    ...(inState.length < parts.length && { on: inState.map(({ node }) => node) }),
    ...(waitMs > 0 && { waitMs }),
    ...{ hits, misses },
    ...(hits + misses > 0 && { hitRatio: hits / (hits + misses) }),
    requests: Object.fromEntries(
      [...outcomes].map((key) => [key, sum(parts.map(({ requests }) => requests[key] ?? 0))]),
    ),
    // Each node tells what all have stored together.
    stored: first.stored,
    errors,
    ...(advice !== undefined && { advice }),
  }
}

function adviceOn(
  name: string,
  state: RemoteOnNode['state'],
  [newest]: RemoteSummary['errors'],
  nowMs: number,
): string | undefined {
  const set = `aether repo set ${name}`
  if (state === 'offline') {
    return `It is set offline. To ask it again: ${set} --no-offline, or --all for all repositories.`
  }
  const isRecent = newest !== undefined && nowMs - newest.timeMs < RECENT_MS
  if (newest === undefined || (state === 'ok' && !isRecent)) return undefined
  const found = REMEDIES.find(({ reason }) => reason.test(newest.reason))
  if (found !== undefined) return found.remedy(set)
  return state === 'ok'
    ? undefined
    : `It is tried again by itself. To do without it: ${set} --offline`
}

type Remedy = { readonly reason: RegExp; readonly remedy: (set: string) => string }

/** By the reasons that nodes give. */
const REMEDIES: readonly Remedy[] = [
  {
    reason: /certificate/i,
    remedy: (set) =>
      `Name the authority that signed its certificate: ${set} --certificate-authority <file>`,
  },
  {
    reason: /answers 40[13]|\(403\)|password/,
    remedy: (set) =>
      `Check its user and password: ${set} --username <name> --password. If it answers so for missing files: ${set} --not-found-statuses <401 or 403>`,
  },
  {
    reason: /answers 407/,
    remedy: (set) =>
      `The HTTP proxy refuses the request. To name another one: ${set} --http-proxy <address>`,
  },
  {
    reason: /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|EHOSTUNREACH|ENETUNREACH/,
    remedy: (set) =>
      `Check its address, or name the HTTP proxy on the way there: ${set} --url <address> or --http-proxy <address>`,
  },
  {
    reason: /time(?:d ?)?out/i,
    remedy: (set) => `If it is only slow, wait longer for it: ${set} --timeout-seconds 30`,
  },
]

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
