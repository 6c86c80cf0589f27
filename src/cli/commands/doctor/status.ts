import { getStatus } from '../../../api-types/node.ts'
import { whoAmI } from '../../../api-types/users.ts'
import { ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { type NamedFinding, runChecklist } from '../../../safeguards/doctor/checklist.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describePermissions } from '../access/users.ts'
import { fetchFacts } from './facts.ts'

/** Maximum lines in the permission list and in the findings list, so that both fit on a screen. */
const LINES_MAX = 8

/** Implements `aether status`. Exits with 1 if the node is not ready or a check finds a problem. */
export async function status({ server }: Session): CommandOutcome {
  const { url } = server
  const [caller, node] = await Promise.all([callApi(server, whoAmI), callApi(server, getStatus)])
  if (!caller.ok) return caller
  const isAdministrator = caller.value.permissions.some(({ action }) => action === 'administer')
  const findings = isAdministrator
    ? runChecklist({ ...(await fetchFacts(server)), url, nowMs: Date.now() })
    : undefined
  const state = describeNode(node)
  const permissions = describePermissions(caller.value)
  const access =
    permissions.length === 0
      ? `have no permissions. Sign in: aether login --server ${shellWord(url)}`
      : 'may do the following:'
  const lines = [
    `Server: ${url} (${state})`,
    `You are ${caller.value.name}, and ${access}`,
    ...shortList(permissions, 'aether whoami'),
    ...(findings === undefined ? [NOT_CHECKED] : attentionLines(findings)),
  ]
  const hasProblem = findings?.some((finding) => finding.status === 'problem') === true
  const isReady = node.ok && node.value.ready
  const exitCode = isReady && !hasProblem ? 0 : 1
  const data = { server: url, ...(node.ok && node.value), user: caller.value, findings }
  return ok({ data, text: lines.map(plain).join('\n'), exitCode })
}

const NOT_CHECKED = 'Only administrators can see problems and warnings.'

function describeNode(
  node: Result<{ readonly version: string; readonly ready: boolean }, Failure>,
): string {
  if (node.ok) return `Aether ${node.value.version}, ${node.value.ready ? 'ready' : 'NOT READY'}`
  if (node.error.statusCode === 401) return 'a valid token is required to see the server status'
  return `its state is unknown: ${node.error.message}`
}

function attentionLines(findings: readonly NamedFinding[]): string[] {
  const lines = (['problem', 'warning', 'not-checked'] as const).flatMap((status) =>
    findings
      .filter((finding) => finding.status === status)
      .map(({ check, summary }) => `${status.replace('-', ' ')} (${check}): ${summary}`),
  )
  if (lines.length === 0) return [`All ${findings.length} aether doctor checks passed.`]
  return ['Needs attention (aether doctor shows the fixes):', ...shortList(lines, 'aether doctor')]
}

function shortList(lines: readonly string[], commandForAll: string): string[] {
  const indented = lines.map((line) => `  ${line}`)
  if (lines.length <= LINES_MAX) return indented
  const shown = indented.slice(0, LINES_MAX - 1)
  return [...shown, `  and ${lines.length - shown.length} more: ${commandForAll}`]
}
