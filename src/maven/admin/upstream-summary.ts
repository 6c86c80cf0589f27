import * as z from 'zod/mini'
import {
  type ArtifactSource,
  type GuessStatus,
  UpstreamStatus,
  type UpstreamSummaries,
  type UpstreamSummary,
} from '../../api-types/repositories.ts'
import { shellWord } from '../../base/shell-word.ts'
import { upstreamDigest } from '../../base/upstream-digest.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import type { RemoteCause, UpstreamReports } from '../../slice/index.ts'
import { METADATA_FILE } from '../model/layout.ts'
import { encodePath } from '../model/path.ts'
import { baseVersionOf } from '../model/version.ts'

const Report = z.array(UpstreamStatus)

/** Upstream states, ordered from best to worst. */
const STATES: readonly UpstreamSummary['state'][] = [
  'ok',
  'failing',
  'resting',
  'blocked',
  'offline',
]

/** Maximum number of errors in an upstream's summary. The newest errors are kept. */
const ERRORS_MAX = 10

/**
 * How long advice is shown after an error, even if later requests succeed. The error may affect
 * only some files.
 */
const RECENT_MS = 10 * 60_000

/** Merges the nodes' reports into one summary per upstream, sorted by name. */
export function summariseUpstreams(
  { told: reports, silent: silentNodes }: UpstreamReports,
  nowMs: number,
  isAdministrator = false,
): UpstreamSummaries {
  const parsed = reports.map(({ node, remotes }) => ({
    node,
    remotes: Report.safeParse(remotes).data,
  }))
  const upstreams = parsed.flatMap(({ node, remotes }) =>
    (remotes ?? []).map((upstream) => ({ ...upstream, node })),
  )
  const byName = Map.groupBy(upstreams, ({ name }) => name)
  const unparsedNodes = parsed.flatMap(({ node, remotes }) => (remotes === undefined ? node : []))
  return {
    remotes: [...byName.keys()]
      .sort()
      .map((name) => merge(byName.get(name) ?? [], nowMs, isAdministrator)),
    silent: [...silentNodes, ...unparsedNodes].sort(),
  }
}

/**
 * Returns each queried upstream's newest error that concerns the version's files or the artifact's
 * version list. Other files' errors may have displaced it, so a failing upstream is always listed.
 */
export function errorsFor(
  { told: reports }: UpstreamReports,
  { artifact, asked: queriedProxies }: Pick<ArtifactSource, 'artifact' | 'asked'>,
  isAdministrator: boolean,
): ArtifactSource['errors'] {
  const [groupId = '', artifactId, version = ''] = artifact.split(':')
  const directory = encodePath(`${groupId.replaceAll('.', '/')}/${artifactId}`)
  const isRelevant = ({ failingPath }: UpstreamError) =>
    failingPath === `${directory}/${METADATA_FILE}` ||
    failingPath?.startsWith(`${directory}/${encodePath(baseVersionOf(version))}/`)
  const upstreams = reports.flatMap(({ remotes }) => Report.safeParse(remotes).data ?? [])
  const own = queriedProxies.flatMap((repository) => {
    const errors = upstreams.flatMap(({ name, errors }) => (name === repository ? errors : []))
    const [newest] = errors.filter(isRelevant).sort((a, b) => b.timeMs - a.timeMs)
    return newest === undefined ? [] : { repository, ...visibleError(newest, isAdministrator) }
  })
  if (own.length > 0) return own
  return queriedProxies.flatMap((repository) => {
    const latest = upstreams.find((it) => it.name === repository && it.isFailing)?.errors[0]
    // The caller may not be allowed to see the other file's path.
    const reason = 'that request was for another file. See: aether repo status'
    return latest === undefined ? [] : { repository, timeMs: latest.timeMs, reason }
  })
}

type UpstreamError = UpstreamStatus['errors'][number]

function visibleError({ timeMs, reason, explanation }: UpstreamError, isAdministrator: boolean) {
  const isVisible = explanation !== undefined && (isAdministrator || !explanation.isPrivate)
  return { timeMs, reason: isVisible ? `${reason}: "${explanation.text}"` : reason }
}

type NodeStatus = UpstreamStatus & { readonly node: string }

/** Returns a node's state. In its own report, `ok` only means that it sends requests. */
function stateOf({ state, isFailing }: UpstreamStatus): UpstreamSummary['state'] {
  return state === 'ok' && isFailing ? 'failing' : state
}

/** Merges the nodes' statuses of one upstream. The summary has the worst of their states. */
function merge(
  statuses: readonly NodeStatus[],
  nowMs: number,
  isAdministrator: boolean,
): UpstreamSummary {
  const [first] = statuses as readonly [NodeStatus]
  const state =
    STATES.findLast((each) => statuses.some((status) => stateOf(status) === each)) ?? 'ok'
  const inWorstState = statuses.filter((status) => stateOf(status) === state)
  const waitMs = Math.max(...inWorstState.map((status) => status.waitMs ?? 0))
  const hits = sum(statuses.map((status) => status.hits))
  const misses = sum(statuses.map((status) => status.misses))
  const errors = statuses
    .flatMap(({ node, errors }) => errors.map((error) => ({ ...error, node })))
    .sort((a, b) => b.timeMs - a.timeMs)
    .slice(0, ERRORS_MAX)
  const outcomes = new Set(statuses.flatMap(({ requests }) => Object.keys(requests)))
  const isFailing = statuses.some((status) => status.isFailing)
  const missingStatus = statuses.find((status) => status.missingStatus)?.missingStatus
  const guesses = statuses.flatMap((status) => status.guesses ?? [])
  const advice = adviceOn({ name: first.name, state, errors }, nowMs)
  return {
    name: first.name,
    url: showUpstreamUrl(first.url, { may: () => isAdministrator }),
    urlDigest: upstreamDigest(first.url),
    state,
    ...(inWorstState.length < statuses.length && { on: inWorstState.map(({ node }) => node) }),
    ...(waitMs > 0 && { waitMs }),
    hits,
    misses,
    ...(hits + misses > 0 && { hitRatio: hits / (hits + misses) }),
    requests: Object.fromEntries(
      [...outcomes].map((key) => [key, sum(statuses.map(({ requests }) => requests[key] ?? 0))]),
    ),
    ...(guesses.length > 0 && { guesses: mergeGuesses(guesses) }),
    // The figure is cluster-wide, so any node's report will do.
    stored: first.stored,
    errors: errors.map((error) => ({
      ...visibleError(error, isAdministrator),
      cause: error.cause,
      node: error.node,
    })),
    ...(missingStatus !== undefined && { missingStatus }),
    ...(isFailing && { isFailing }),
    ...(advice !== undefined && { advice }),
  }
}

function mergeGuesses(guesses: readonly GuessStatus[]): GuessStatus {
  const pause = guesses.find((each) => each.pause)?.pause
  return {
    sent: sum(guesses.map(({ sent }) => sent)),
    used: sum(guesses.map(({ used }) => used)),
    ...(pause && { pause }),
  }
}

function adviceOn(
  upstream: Pick<UpstreamSummary, 'name' | 'state' | 'errors'>,
  nowMs: number,
): string | undefined {
  const { name, state } = upstream
  const [newest] = upstream.errors
  const setCommand = `aether repo set ${shellWord(name)}`
  if (state === 'offline') {
    return (
      `This proxy is set offline. To bring it back online: ${setCommand} --no-offline. ` +
      'To bring all proxies online, use --all instead of the name.'
    )
  }
  if (newest === undefined) return undefined
  const isRecent = nowMs - newest.timeMs < RECENT_MS
  if (state === 'ok' && !isRecent) return undefined
  const found = REMEDIES.find(({ causes }) => causes.some((cause) => cause === newest.cause))
  if (found !== undefined) return found.remedy(setCommand)
  return state === 'ok' || state === 'failing'
    ? undefined
    : `The upstream is retried automatically. To retry now: aether repo reset ${shellWord(name)}. ` +
        `To serve only cached files: ${setCommand} --offline`
}

type Remedy = {
  readonly causes: readonly RemoteCause[]
  readonly remedy: (setCommand: string) => string
}

const REMEDIES: readonly Remedy[] = [
  {
    causes: ['certificate'],
    remedy: (setCommand) =>
      "Specify the certificate authority that signed the upstream's certificate: " +
      `${setCommand} --certificate-authority <file>`,
  },
  {
    causes: ['denied'],
    remedy: (setCommand) =>
      `The HTTP proxy rejected the request. To use another proxy: ${setCommand} --http-proxy <address>`,
  },
  {
    causes: ['password'],
    remedy: (setCommand) =>
      `Check the upstream's user and password: ${setCommand} --username <name> --password. Then run "aether repo test" again. Some upstreams return 401 or 403 for missing files. Only if yours does, run: ${setCommand} --not-found-statuses <401 or 403>`,
  },
  {
    // Includes timeouts of the lookup and the handshake, which `timeout_seconds` does not extend.
    causes: ['dns', 'unreachable', 'proxy', 'tls', 'not-tls'],
    remedy: (setCommand) =>
      'Check the upstream address, or configure an HTTP proxy to reach it: ' +
      `${setCommand} --url <address> or --http-proxy <address>`,
  },
  {
    causes: ['slow', 'slow-proxy', 'timeout'],
    remedy: (setCommand) =>
      `If the upstream is just slow, increase the timeout: ${setCommand} --timeout-seconds 30`,
  },
]

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
