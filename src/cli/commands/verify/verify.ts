import { setTimeout as sleep } from 'node:timers/promises'
import {
  getUnreadable,
  getVerification,
  startVerification,
  type Unreadable,
  type Verification,
} from '../../../api-types/verify.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { table } from '../../output/table.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeUnreadable } from './unreadable.ts'

type Nodes = Verification['nodes']

const POLL_MS = 250

/**
 * Consecutive missed polls after which the command stops waiting for a node. A busy node may miss a
 * few.
 */
const SILENT_POLLS_MAX = 8

/**
 * Runs `aether verify`: makes all nodes verify their data. Exits with 1 unless all data was checked
 * and is intact or repaired. The checks continue if the command is stopped, and running it again
 * attaches to them.
 */
export async function verify(session: Session): CommandOutcome {
  const nodes = await runChecks(session)
  if (!nodes.ok) return nodes
  const unreadable = await callApi(session.server, getUnreadable, { query: { recount: true } })
  if (!unreadable.ok) return unreadable
  const errors = errorLines(nodes.value, unreadable.value)
  const isIntact = errors.length === 0
  const lines = [...tableOf(nodes.value), '', ...(isIntact ? [verdictOf(nodes.value)] : errors)]
  return ok({
    data: { isIntact, nodes: nodes.value, unreadable: unreadable.value },
    text: lines.join('\n'),
    exitCode: isIntact ? 0 : 1,
  })
}

async function runChecks(session: Session): Promise<Result<Nodes, Failure>> {
  using progress = new TaskProgress(session)
  let response = await callApi(session.server, startVerification)
  if (!response.ok) return response
  // Ignore nodes that did not start this check: their results would be from an earlier check.
  const started = new Set(response.value.nodes.filter(({ check }) => check).map(({ node }) => node))
  let silentPolls = 0
  while (response.ok) {
    const nodes: Nodes = response.value.nodes.map((status) =>
      started.has(status.node) ? status : { node: status.node },
    )
    const running = nodes.filter(({ check }) => check && !['none', 'done'].includes(check.state))
    const hasSilentNode = nodes.some(({ node, check }) => started.has(node) && !check)
    silentPolls = hasSilentNode ? silentPolls + 1 : 0
    const waitsForSilentNode = hasSilentNode && silentPolls < SILENT_POLLS_MAX
    if (running.length === 0 && !waitsForSilentNode) return ok(nodes)
    progress.show({ message: progressOf(nodes, running) })
    await sleep(POLL_MS)
    response = await callApi(session.server, getVerification)
  }
  return response
}

function progressOf(nodes: Nodes, running: Nodes): string {
  const read = showBytes(sum(nodes, 'bytes'))
  const phases = running.map(({ node, check }) => `${node}: ${check?.state}`).join(', ')
  const total = showBytes(Math.max(sum(nodes, 'chunkBytes'), sum(nodes, 'bytes')))
  return `read ${read} of about ${total} (${phases})`
}

function tableOf(nodes: Nodes): string[] {
  const rows = nodes.map(({ node, check }) => {
    if (check?.state !== 'done') return [node, '?', '?', '?', '?', '?']
    const repaired = check.repairedRecords + check.repairedChunks
    const damaged = check.damagedRecords + check.missingChunks
    return [node, check.records, check.chunks, showBytes(check.bytes), repaired, damaged]
  })
  const headings = ['node', 'records', 'chunks', 'read', 'repaired', 'not repaired']
  return [...table([headings, ...rows.map((row) => row.map((cell) => plain(`${cell}`)))])]
}

function errorLines(nodes: Nodes, unreadable: Unreadable): string[] {
  return [...nodes.flatMap(nodeErrors).map(plain), ...describeUnreadable(unreadable)]
}

function nodeErrors({ node, check }: Nodes[number]): string[] {
  if (check === undefined) return [`${node} was not checked: it is not responding.`]
  if (check.state !== 'done') return [`${node} was not checked: it restarted during the check.`]
  const { damagedRecords, missingChunks, problems } = check
  const errors: string[] = []
  if (damagedRecords > 0) errors.push(`${node} has ${showCount(damagedRecords, 'damaged record')}.`)
  if (missingChunks > 0) {
    errors.push(`${node} has no intact copy of ${showCount(missingChunks, 'chunk')}.`)
  }
  for (const problem of problems) errors.push(`${node} was not checked completely: ${problem}.`)
  return errors
}

function verdictOf(nodes: Nodes): string {
  const repaired = sum(nodes, 'repairedRecords') + sum(nodes, 'repairedChunks')
  if (repaired === 0) return 'All data is intact.'
  return `All data is intact now. Check the disks of the nodes that needed repairs.`
}

function sum(nodes: Nodes, field: 'bytes' | 'chunkBytes' | `repaired${'Records' | 'Chunks'}`) {
  return nodes.reduce((total, { check }) => total + (check?.[field] ?? 0), 0)
}
