import { setTimeout as sleep } from 'node:timers/promises'
import { type BlueprintStatus, getBlueprint, type Instance } from '../../../api-types/blueprints.ts'
import { err, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, isUnavailable, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'
import { TaskPrinter } from '../task/task-output.ts'
import { RolloutWait } from './blueprint-wait.ts'
import { shownReasonOf, shownStateOf } from './instance-state.ts'

export function fetchBlueprintStatus(
  name: string,
  { server }: Session,
): Promise<Result<BlueprintStatus, Failure>> {
  return callApi(server, getBlueprint, { params: { name } })
}

type WaitOptions = {
  /** The wait fails as soon as this returns false. */
  readonly isAwaited?: () => boolean
  /** The revision's new task, which may have finished before the first status arrives. */
  readonly startedTask?: string | undefined
  /** A slice whose instances must all have stopped. */
  readonly pausedSlice?: string | undefined
}

/**
 * Waits until `revision` of the blueprint is healthy, possibly as a canary, and reports each
 * instance's progress on stderr. If the rollout fails or stalls, the error contains the reason and
 * the last log lines.
 */
export async function untilHealthy(
  name: string,
  revision: number,
  session: Session,
  { isAwaited = () => true, startedTask, pausedSlice }: WaitOptions = {},
): Promise<Result<BlueprintStatus, Failure>> {
  const printed = new Map<string, string>()
  let unavailableSinceMs: number | undefined
  const rollout = new RolloutWait(revision, pausedSlice)
  const printTaskOutput = taskOutputPrinter(session, startedTask)
  for (;;) {
    if (!isAwaited()) return err(refused(`stopped waiting for revision ${revision}`))
    const status = await fetchBlueprintStatus(name, session)
    if (!status.ok) {
      if (!isUnavailable(status.error)) return status
      unavailableSinceMs ??= performance.now()
      if (performance.now() - unavailableSinceMs >= UNAVAILABLE_MS_MAX) {
        return err(withRolloutAdvice(name, revision, status.error))
      }
      await sleep(POLL_MS)
      continue
    }
    unavailableSinceMs = undefined
    await printTaskOutput(status.value)
    printChanges(progressLines(status.value), printed, session)
    const outcome = rollout.outcomeOf(status.value, performance.now())
    if (outcome !== undefined) return outcome
    await sleep(POLL_MS)
  }
}

/** Returns a function that prints the new output of the task that a rollout is waiting for. */
function taskOutputPrinter(
  { server, json, environment: { stderr } }: Session,
  startedTask: string | undefined,
) {
  const printers = new Map<string, TaskPrinter | 'finished'>()
  return async ({ awaitedTask }: BlueprintStatus): Promise<void> => {
    for (const id of [startedTask, awaitedTask?.id]) {
      if (id === undefined || json || printers.has(id)) continue
      printers.set(id, new TaskPrinter(id, server, { stdout: stderr, stderr }))
    }
    for (const [id, printer] of printers) {
      if (printer === 'finished') continue
      const taskResult = await printer.printNew()
      const hasFinished = taskResult.ok && taskResult.value !== undefined
      if (hasFinished) printers.set(id, 'finished')
    }
  }
}

/** Returns a status line for each instance and required service, keyed by its name. */
function progressLines(status: BlueprintStatus): readonly [string, string][] {
  const { instances, requires, waitingFor } = status
  const lines = instances.map((instance): [string, string] => {
    const { id, node } = instance
    const note = waitReasonOf(instance, status) ?? shownReasonOf(instance)
    const suffix = note === undefined ? '' : `, ${note}`
    return [id, `${id} on ${node}: ${shownStateOf(instance)}${suffix}`]
  })
  for (const { service } of requires) {
    const state = waitingFor.includes(service) ? 'ACTIVATING' : 'ACTIVE'
    lines.push([service, `${service}: ${state}`])
  }
  return lines
}

/**
 * Explains why the rollout still waits for an instance that is already healthy. Returns undefined
 * if the instance is not healthy, or has been healthy for long enough.
 */
function waitReasonOf(instance: Instance, status: BlueprintStatus): string | undefined {
  const requiredMs = instance.minHealthyMs ?? status.minHealthyMs ?? 0
  const { state, healthyMs = requiredMs } = instance
  if (state !== 'healthy' || healthyMs >= requiredMs) return undefined
  return instance.minHealthyMs === undefined
    ? `has to stay healthy for ${requiredMs / 1_000} s`
    : `has to run for ${requiredMs / 1_000} s, because it is a worker without a health check`
}

const POLL_MS = 300

/** How long the server may be unreachable. This is enough for a node to restart. */
const UNAVAILABLE_MS_MAX = 15_000

/**
 * Adds the advice to check on another node, since the rollout continues without the queried node.
 */
function withRolloutAdvice(name: string, revision: number, failure: Failure): Failure {
  const next = `Revision ${revision} of ${name} is applied, and the other nodes continue the rollout. Check on another node: aether blueprint status ${shellWord(name)} --server <url>`
  return { ...failure, next }
}

/**
 * Prints the lines that changed since the last call, and updates `printed`. Silent with `--json`.
 */
function printChanges(
  lines: readonly [string, string][],
  printed: Map<string, string>,
  { environment, json }: Session,
): void {
  for (const [key, line] of lines) {
    if (printed.get(key) !== line && !json) environment.stderr.write(`  ${plain(line)}\n`)
    printed.set(key, line)
  }
  for (const key of printed.keys()) {
    if (lines.some(([currentKey]) => currentKey === key)) continue
    if (!json) environment.stderr.write(`  ${plain(key)}: stopped\n`)
    printed.delete(key)
  }
}
