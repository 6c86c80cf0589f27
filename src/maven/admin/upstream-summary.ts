import * as z from 'zod/mini'
import {
  type ArtifactSource,
  UpstreamStatus,
  type UpstreamSummaries,
  type UpstreamSummary,
} from '../../api-types/repositories.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { UpstreamReports } from '../../slice/index.ts'
import { METADATA_FILE } from '../model/layout.ts'
import { encodePath } from '../model/path.ts'
import { baseVersionOf } from '../model/version.ts'

const Report = z.array(UpstreamStatus)

/** The worst state last. */
const STATES: readonly UpstreamStatus['state'][] = ['ok', 'resting', 'blocked', 'offline']

const ERRORS_MAX = 10

/** Advice outlasts a later success for so long, since the error may be of some files only. */
const RECENT_MS = 10 * 60_000

/** Merges the reports of the nodes, ascending by name. */
export function summarise(
  { told, silent }: UpstreamReports,
  nowMs: number,
  isAdministrator = false,
): UpstreamSummaries {
  const known = told.map(({ node, remotes }) => ({ node, remotes: Report.safeParse(remotes).data }))
  const each = known.flatMap(({ node, remotes }) =>
    (remotes ?? []).map((upstream) => ({ ...upstream, node })),
  )
  const byName = Map.groupBy(each, ({ name }) => name)
  const unclear = known.flatMap(({ node, remotes }) => (remotes === undefined ? node : []))
  return {
    remotes: [...byName.keys()]
      .sort()
      .map((name) => merge(byName.get(name) ?? [], nowMs, isAdministrator)),
    silent: [...silent, ...unclear].sort(),
  }
}

/** Finds the newest error of each asked upstream for a version's files or its version list. */
export function errorsFor(
  { told }: UpstreamReports,
  { artifact, asked }: Pick<ArtifactSource, 'artifact' | 'asked'>,
  isAdministrator: boolean,
): ArtifactSource['errors'] {
  const [groupId = '', artifactId, version = ''] = artifact.split(':')
  const directory = encodePath(`${groupId.replaceAll('.', '/')}/${artifactId}`)
  const isRelevant = ({ failingPath }: UpstreamError) =>
    failingPath === `${directory}/${METADATA_FILE}` ||
    failingPath?.startsWith(`${directory}/${encodePath(baseVersionOf(version))}/`)
  const upstreams = told.flatMap(({ remotes }) => Report.safeParse(remotes).data ?? [])
  return asked.flatMap((repository) => {
    const errors = upstreams.flatMap(({ name, errors }) => (name === repository ? errors : []))
    const [newest] = errors.filter(isRelevant).sort((a, b) => b.timeMs - a.timeMs)
    return newest === undefined ? [] : { repository, ...shown(newest, isAdministrator) }
  })
}

type UpstreamError = UpstreamStatus['errors'][number]

function shown({ timeMs, reason, explanation }: UpstreamError, isAdministrator: boolean) {
  const isVisible = explanation !== undefined && (isAdministrator || !explanation.isPrivate)
  return { timeMs, reason: isVisible ? `${reason}: "${explanation.text}"` : reason }
}

type Part = UpstreamStatus & { readonly node: string }

function merge(parts: readonly Part[], nowMs: number, isAdministrator: boolean): UpstreamSummary {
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
  const isFailing = parts.some((part) => part.isFailing)
  const missingStatus = parts.find((part) => part.missingStatus)?.missingStatus
  const advice = adviceOn({ name: first.name, state, errors, isFailing }, nowMs)
  return {
    name: first.name,
    url: first.url,
    state,
    ...(inState.length < parts.length && { on: inState.map(({ node }) => node) }),
    ...(waitMs > 0 && { waitMs }),
    hits,
    misses,
    ...(hits + misses > 0 && { hitRatio: hits / (hits + misses) }),
    requests: Object.fromEntries(
      [...outcomes].map((key) => [key, sum(parts.map(({ requests }) => requests[key] ?? 0))]),
    ),
    // Each node reports what all have stored together.
    stored: first.stored,
    errors: errors.map((error) => ({ ...shown(error, isAdministrator), node: error.node })),
    ...(missingStatus !== undefined && { missingStatus }),
    ...(isFailing && { isFailing }),
    ...(advice !== undefined && { advice }),
  }
}

function adviceOn(
  upstream: Pick<UpstreamSummary, 'name' | 'state' | 'errors' | 'isFailing'>,
  nowMs: number,
): string | undefined {
  const { name, state, isFailing } = upstream
  const [newest] = upstream.errors
  const set = `aether repo set ${shellWord(name)}`
  if (state === 'offline') {
    return (
      `This proxy is set offline. To bring it back online: ${set} --no-offline. ` +
      'To bring all proxies online, use --all instead of the name.'
    )
  }
  const isRecent = newest !== undefined && nowMs - newest.timeMs < RECENT_MS
  if (newest === undefined || (state === 'ok' && !isFailing && !isRecent)) return undefined
  const found = REMEDIES.find(({ reason }) => reason.test(newest.reason))
  if (found !== undefined) return found.remedy(set)
  return state === 'ok'
    ? undefined
    : `The upstream is retried automatically. To retry now: aether repo reset ${shellWord(name)}. ` +
        `To serve only cached files: ${set} --offline`
}

type Remedy = { readonly reason: RegExp; readonly remedy: (set: string) => string }

/** Remedies for the reasons that nodes give. */
const REMEDIES: readonly Remedy[] = [
  {
    reason: /certificate/i,
    remedy: (set) =>
      "Specify the certificate authority that signed the upstream's certificate: " +
      `${set} --certificate-authority <file>`,
  },
  {
    reason: /answers 407|HTTP proxy answers 403|tunnel with status 403|\(407\)/,
    remedy: (set) =>
      `The HTTP proxy rejected the request. To use another proxy: ${set} --http-proxy <address>`,
  },
  {
    reason: /answers 40[13]|\(403\)|password/,
    remedy: (set) =>
      `Check the upstream's user and password: ${set} --username <name> --password. Then run "aether repo test" again. Some upstreams return 401 or 403 for missing files. Only if yours does, run: ${set} --not-found-statuses <401 or 403>`,
  },
  {
    reason: /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|EHOSTUNREACH|ENETUNREACH/,
    remedy: (set) =>
      'Check the upstream address, or configure an HTTP proxy to reach it: ' +
      `${set} --url <address> or --http-proxy <address>`,
  },
  {
    reason: /time(?:d ?)?out/i,
    remedy: (set) =>
      `If the upstream is just slow, increase the timeout: ${set} --timeout-seconds 30`,
  },
]

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
