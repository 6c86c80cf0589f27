import {
  listUpstreams,
  type UpstreamSummaries,
  type UpstreamSummary,
} from '../../../api-types/repositories.ts'
import { shownState } from '../../../api-types/upstream-state.ts'
import { showDuration } from '../../../base/duration.ts'
import { showBytes, showPercent } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { guessNote } from './guess-note.ts'

/** Implements `aether mirror status`, and `aether repo status` without a name. */
export async function status({ server }: Session): CommandOutcome {
  const listed = await callRepository(server, listUpstreams, {})
  if (!listed.ok) return listed
  return ok({ data: listed.value, text: formatUpstreams(listed.value) })
}

/** Formats a row for each proxy repository, followed by upstream errors and their fixes. */
export function formatUpstreams({ remotes, silent: unresponsiveNodes }: UpstreamSummaries): string {
  const lines =
    remotes.length === 0
      ? ['No proxy repositories yet. To add one: aether repo add central']
      : [
          plainTable(HEADINGS, remotes.map(rowOf)),
          ...remotes.flatMap(guessNote),
          ...remotes.flatMap(missingStatusNote),
          ...remotes.flatMap(errorLinesOf),
        ]
  if (unresponsiveNodes.length > 0) {
    const names = unresponsiveNodes.map(plain).join(', ')
    lines.push(
      '',
      `Statistics exclude ${names}, which did not respond. To check the nodes: aether cluster status`,
    )
  }
  return lines.join('\n')
}

const HEADINGS = ['repository', 'state', 'hit ratio', 'files', 'size', 'requests', 'url']

function rowOf(remote: UpstreamSummary): readonly string[] {
  const { name, url, hitRatio, stored, requests } = remote
  return [
    name,
    stateOf(remote),
    hitRatio === undefined ? '-' : showPercent(hitRatio),
    `${stored.files}`,
    showBytes(stored.bytes),
    `${Object.values(requests).reduce((sum, each) => sum + each, 0)}`,
    url,
  ]
}

function stateOf(upstream: UpstreamSummary): string {
  const { state, waitMs, on: nodes } = upstream
  const label = state === 'blocked' ? 'BLOCKED' : shownState(upstream)
  const pause = waitMs === undefined ? '' : ` for ${showDuration(waitMs)}`
  const where = nodes === undefined || state === 'ok' ? '' : ` on ${nodes.join(', ')}`
  return `${label}${pause}${where}`
}

function missingStatusNote({ name, missingStatus = 404 }: UpstreamSummary): readonly string[] {
  return missingStatus === 404 ? [] : [plain(`${name} returns ${missingStatus} for missing files.`)]
}

/** Number of recent errors to print for each upstream. `--json` also has the older errors. */
const ERRORS_SHOWN = 3

function errorLinesOf({
  name,
  state,
  errors,
  advice,
  isFailing,
}: UpstreamSummary): readonly string[] {
  if (state === 'ok' && !isFailing && advice === undefined) return []
  const shown = state === 'offline' ? [] : errors.slice(0, ERRORS_SHOWN)
  const errorLines = shown.map(({ timeMs, node, reason }) => {
    const time = new Date(timeMs).toISOString().slice(0, 'YYYY-MM-DDThh:mm:ss'.length)
    return `  ${time}Z  ${node}  ${reason}`
  })
  const adviceLines = advice === undefined ? [] : [`  ${advice}`]
  return ['', `${name}:`, ...errorLines, ...adviceLines].map(plain)
}
