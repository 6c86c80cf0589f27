import { setTimeout as sleep } from 'node:timers/promises'
import { type BlueprintStatus, getBlueprint } from '../../../api-types/blueprints.ts'
import { err, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'
import { RolloutWait } from './blueprint-wait.ts'
import { shownReasonOf, shownStateOf } from './instance-state.ts'

export function askBlueprint(
  name: string,
  { server }: Session,
): Promise<Result<BlueprintStatus, Failure>> {
  return callApi(server, getBlueprint, { params: { name } })
}

/**
 * Waits until `revision` of the blueprint is healthy, be it as a canary, and reports the progress
 * of each instance on stderr. Refused with the reason and the last log lines when it fails or
 * stalls, and as soon as it is not awaited any more.
 */
export async function untilHealthy(
  name: string,
  revision: number,
  session: Session,
  isAwaited = () => true,
): Promise<Result<BlueprintStatus, Failure>> {
  const told = new Map<string, string>()
  let silentMs: number | undefined
  const rollout = new RolloutWait(revision)
  for (;;) {
    if (!isAwaited()) return err(refused(`stopped waiting for revision ${revision}`))
    const status = await askBlueprint(name, session)
    if (!status.ok) {
      if (!isAway(status.error)) return status
      silentMs ??= performance.now()
      if (performance.now() - silentMs >= PATIENCE_MS)
        return err(goesOn(name, revision, status.error))
      await sleep(POLL_MS)
      continue
    }
    silentMs = undefined
    tell(progressLines(status.value), told, session)
    const outcome = rollout.outcomeOf(status.value, performance.now())
    if (outcome !== undefined) return outcome
    await sleep(POLL_MS)
  }
}

/** The state of each instance and service, by its name. */
function progressLines(status: BlueprintStatus): readonly [string, string][] {
  const { instances, requires, waitingFor, minHealthyMs = 0 } = status
  const lines = instances.map((instance): [string, string] => {
    const { id, node, state, healthyMs = minHealthyMs } = instance
    const isYoung = state === 'healthy' && healthyMs < minHealthyMs
    const note = isYoung
      ? `has to stay healthy for ${minHealthyMs / 1_000} s`
      : shownReasonOf(instance)
    return [
      id,
      `${id} on ${node}: ${shownStateOf(instance)}${note === undefined ? '' : `, ${note}`}`,
    ]
  })
  for (const { service } of requires) {
    lines.push([service, `${service}: ${waitingFor.includes(service) ? 'ACTIVATING' : 'ACTIVE'}`])
  }
  return lines
}

const POLL_MS = 300

/** A node that restarts is back by then. */
const PATIENCE_MS = 15_000

function isAway({ kind, statusCode = 0 }: Failure): boolean {
  return kind === 'no-connection' || statusCode >= 500
}

/** The node that was asked is gone; what it was asked for is not. */
function goesOn(name: string, revision: number, failure: Failure): Failure {
  const next = `Revision ${revision} of ${name} is applied, and the other nodes continue the rollout. Check on another node: aether blueprint status ${shellWord(name)} --server <url>`
  return { ...failure, next }
}

/** Prints a line for each change; nothing with `--json`. */
function tell(
  lines: readonly [string, string][],
  told: Map<string, string>,
  { environment, json }: Session,
): void {
  for (const [key, line] of lines) {
    if (told.get(key) !== line && !json) environment.stderr.write(`  ${plain(line)}\n`)
    told.set(key, line)
  }
  for (const key of told.keys()) {
    if (lines.some(([known]) => known === key)) continue
    if (!json) environment.stderr.write(`  ${plain(key)}: stopped\n`)
    told.delete(key)
  }
}
