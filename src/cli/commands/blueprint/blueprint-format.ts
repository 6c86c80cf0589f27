import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import { showHealthy, shownState } from '../../../api-types/blueprints-text.ts'
import { showBytes } from '../../../base/quantity.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { quoteLogLine } from './blueprint-wait.ts'
import { shownReasonOf, shownStateOf } from './instance-state.ts'

/** Formats a blueprint's status for a terminal: a summary, the instance table, details and URLs. */
export function formatStatus(status: BlueprintStatus): string {
  const { name, revision, slices, instances, urls, failure, canary } = status
  const lines = [
    `${name} revision ${revision} is ${shownState(status)}: ${formatHealthyCounts(slices)}`,
  ]
  if (status.environment !== undefined) lines.push(plain(`environment: ${status.environment}`))
  const { historyRevision = revision } = status
  if (historyRevision !== revision) lines.push(`listed in the history as ${historyRevision}`)
  lines.push(...javaText(status))
  if (status.unplaced !== undefined) lines.push(plain(status.unplaced))
  lines.push(...taskText(status))
  if (canary !== undefined) {
    const share = `revision ${canary.revision} gets ${canary.percent}% of the requests`
    lines.push(`${share}: ${formatHealthyCounts(canary.slices)}`)
  }
  if (failure !== undefined) lines.push(describeFailure(failure), ...failure.log.map(quoteLogLine))
  if (instances.length > 0) lines.push('', instanceTable(status))
  lines.push(...soleNodeText(status), ...crashText(status))
  for (const { id, ports = {} } of instances) {
    const portLabels = Object.entries(ports).map(([portName, port]) => `${portName} ${port}`)
    if (portLabels.length > 0) lines.push(plain(`ports of ${id}: ${portLabels.join(', ')}`))
  }
  for (const { id, log = [] } of instances) {
    if (log.length > 0) lines.push('', `${id}:`, ...log.map(quoteLogLine))
  }
  lines.push(...detachedText(status), ...scalingText(status))
  if (urls.length > 0) lines.push('', ...urls.map(plain))
  lines.push(...routeAdviceText(status))
  if (canary !== undefined) {
    lines.push(
      '',
      `Next: aether blueprint promote ${shellWord(name)}, or aether blueprint rollback ${shellWord(name)}.`,
    )
  }
  return lines.join('\n')
}

export function describeFailure(failure: NonNullable<BlueprintStatus['failure']>): string {
  return plain(`revision ${failure.revision} failed: ${failure.slice}: ${failure.reason}`)
}

function instanceTable({ instances, revision, canary }: BlueprintStatus): string {
  const revisionOf = ({ isCanary }: BlueprintStatus['instances'][number]) =>
    canary && isCanary ? canary.revision : revision
  const rows = instances.map((instance) => [
    instance.id,
    ...(canary ? canaryCells(instance, revisionOf(instance)) : []),
    instance.node,
    shownStateOf(instance),
    String(instance.restarts),
    showBytes(instance.memoryBytes),
    shownReasonOf(instance) ?? '',
  ])
  const canaryColumns = canary ? ['revision', 'requests', 'failed'] : []
  const columns = ['instance', ...canaryColumns, 'node', 'state', 'restarts', 'memory', 'reason']
  return plainTable(columns, rows)
}

function javaText({ slices, canary, missingJavas = [] }: BlueprintStatus): readonly string[] {
  const versionsOf = (all: BlueprintStatus['slices'], prefix: string) =>
    all.flatMap(({ name, java }) => (java === undefined ? [] : `${prefix}${name} on Java ${java}`))
  const versions = [...versionsOf(slices, ''), ...versionsOf(canary?.slices ?? [], 'canary ')]
  const summary = versions.length === 0 ? [] : [`runtime: ${versions.join(', ')}`]
  return [...summary, ...missingJavas].map(plain)
}

/** Lists the unfinished tasks, and says whether the rollout is waiting for one of them. */
function taskText({ tasks = [], awaitedTask, canary, revision }: BlueprintStatus): string[] {
  const unfinished = tasks.filter(({ state }) => state === 'pending' || state === 'running')
  return unfinished.map(({ id, reason }) => {
    if (id !== awaitedTask?.id) return plain(`task ${id} ${reason}`)
    return plain(
      `revision ${canary?.revision ?? revision} is waiting for its task ${id}, which ${reason}`,
    )
  })
}

function soleNodeText({ slices }: BlueprintStatus): readonly string[] {
  return slices.flatMap(({ name, soleNode }) => {
    if (soleNode === undefined) return []
    const warning = `warning: all instances of ${name} run on ${soleNode.node}, and stop if it fails`
    return [warning, `  ${soleNode.advice}`].map(plain)
  })
}

function crashText({ instances }: BlueprintStatus): readonly string[] {
  return instances.flatMap(({ id, lastCrash }) => {
    if (lastCrash === undefined) return []
    return plain(`last crash of ${id}, ${formatUtcMinute(lastCrash.atMs)} UTC: ${lastCrash.reason}`)
  })
}

function detachedText({ detachedDirectories = [] }: BlueprintStatus): readonly string[] {
  const places = detachedDirectories.map(({ id, node }) => `${id} on ${node}`)
  return places.length === 0 ? [] : ['', plain(`detached data directories: ${places.join(', ')}`)]
}

/** Formats the autoscaler's latest decisions. `--json` lists more of them. */
function scalingText({ scalingDecisions = [] }: BlueprintStatus): readonly string[] {
  const rows = scalingDecisions
    .slice(-DECISIONS_SHOWN)
    .map(({ atMs, slice, from, to, reason }) => [
      formatUtcMinute(atMs),
      slice,
      `${from} → ${to}`,
      reason,
    ])
  return rows.length === 0
    ? []
    : ['', plainTable(['scaled (UTC)', 'slice', 'instances', 'why'], rows)]
}

const DECISIONS_SHOWN = 5

/** Returns the table cells that compare canary instances with stable instances. */
function canaryCells(
  { requests = 0, failures = 0 }: BlueprintStatus['instances'][number],
  revision: number,
): readonly string[] {
  return [revision, requests, failures].map(String)
}

export function routeAdviceText({
  superfluous,
  routeWarnings = [],
}: Pick<BlueprintStatus, 'superfluous' | 'routeWarnings'>): readonly string[] {
  const warnings = routeWarnings.map((warning) => plain(`warning: ${warning}`))
  return [...redundantRoutesText(superfluous), ...warnings]
}

/** Lists the redundant `[routing]` entries, which can be removed from the file. */
function redundantRoutesText(routes: readonly string[] = []): readonly string[] {
  if (routes.length === 0) return []
  const lines = routes.map((route) => plain(`  "${route}"`))
  return [
    '',
    'These entries in [routing] are redundant, because the slices already register the same routes:',
    ...lines,
  ]
}

function formatHealthyCounts(slices: BlueprintStatus['slices']): string {
  const counts = slices.map((slice) => {
    const { name, autoscaling } = slice
    const range = autoscaling ? ` (scales from ${autoscaling.min} to ${autoscaling.max})` : ''
    return `${name} ${showHealthy(slice)}${range}`
  })
  return counts.join(', ') || 'it has no slices'
}
