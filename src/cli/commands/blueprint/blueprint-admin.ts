import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { stringify } from 'smol-toml'
import {
  type AppliedRevision,
  applyBlueprint,
  deleteBlueprint,
  getBlueprintHistory,
  listBlueprints,
  promoteCanary,
  restartBlueprint,
  rollBackBlueprint,
  type SliceChange,
  scaleBlueprint,
} from '../../../api-types/blueprints.ts'
import { showHealthy, shownState } from '../../../api-types/blueprints-text.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure, fileFailure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeFailure, formatStatus, routeAdviceText } from './blueprint-format.ts'
import { fetchBlueprintStatus, untilHealthy } from './blueprint-watch.ts'

/**
 * Runs `aether blueprint apply`, which validates and applies the file. Except with `--dry-run` or
 * `--no-wait`, it then waits until the new revision is healthy.
 */
export async function apply(
  file: string,
  { dryRun = false, wait = true, canary, inherit }: Partial<ApplyOptions>,
  session: Session,
): CommandOutcome {
  let text: Uint8Array
  try {
    text = await readFile(resolve(session.environment.cwd, file))
  } catch (error) {
    return err(fileFailure(file, error))
  }
  if (text.length === 0) return err(badUsage(`${file} is empty`))
  return applyText(text, { dryRun, wait, canary, inherit }, session)
}

type ApplyOptions = {
  readonly dryRun: boolean
  readonly wait: boolean
  /**
   * Percentage of requests for the new revision, which then runs as a canary beside the current
   * one.
   */
  readonly canary?: number | undefined
  readonly inherit?: true | undefined
  readonly plan?: string | undefined
}

/** Delay before a progress notice is shown. A slower apply is usually waiting for an upstream. */
const NOTICE_DELAY_MS = 3_000
const CHECKING_NOTICE = 'Checking the jars and fetching missing dependencies …\n'

/** Applies a blueprint that is given as text. See `apply`. */
export async function applyText(
  text: Uint8Array,
  { dryRun, wait, canary, inherit, plan }: ApplyOptions,
  session: Session,
): CommandOutcome {
  const query = { 'dry-run': dryRun || undefined, canary, inherit, plan }
  const { stderr } = session.environment
  const notice = setTimeout(() => {
    if (stderr.isTTY && !session.json) stderr.write(CHECKING_NOTICE)
  }, NOTICE_DELAY_MS)
  const applied = await callApi(session.server, applyBlueprint, { query, body: text })
  clearTimeout(notice)
  if (!applied.ok) return applied
  const { name, revision, slices, notes = [], changes = [] } = applied.value
  printNotes(notes, session)
  if (applied.value.isUnchanged) {
    printNotes([`nothing has changed, so ${name} stays at revision ${revision}`], session)
  }
  if (dryRun) {
    const verdict =
      canary === undefined
        ? 'can be applied:'
        : `can run as a canary with ${canary}% of traffic. Promoting it would change:`
    const lines = [
      `${name} ${verdict}`,
      ...changes.map(changeText),
      ...classPathText(applied.value),
      ...settingsText(applied.value),
    ]
    return ok({
      data: applied.value,
      text: [...lines, ...routeAdviceText(applied.value)].join('\n'),
    })
  }
  if (!wait) {
    const lines = [
      `${name} revision ${revision}: ${slicesText(slices)}`,
      ...routeAdviceText(applied.value),
    ]
    return ok({ data: applied.value, text: lines.join('\n') })
  }
  return awaitRollout(applied, session)
}

function slicesText(slices: AppliedRevision['slices']): string {
  return plain(slices.map(({ artifact, instances }) => `${instances} × ${artifact}`).join(', '))
}

function printNotes(notes: readonly string[], { json, environment }: Session): void {
  if (json) return
  for (const note of notes) environment.stderr.write(`note: ${plain(note)}\n`)
}

function classPathText({ classPaths = {} }: AppliedRevision): readonly string[] {
  return Object.entries(classPaths).flatMap(([slice, artifacts]) => [
    '',
    plain(`The class path of ${slice} contains the slice's jar, followed by:`),
    ...artifacts.map((artifact) => plain(`  ${artifact}`)),
  ])
}

export async function list({ server }: Session): CommandOutcome {
  const response = await callApi(server, listBlueprints)
  if (!response.ok) return response
  const { blueprints } = response.value
  const hasEnvironments = blueprints.some(({ environment }) => environment !== undefined)
  const rows = blueprints.map(
    ({ name, environment = 'default', revision, slices, canary, ...summary }) => {
      const canaryNote = canary ? `, revision ${canary.revision} gets ${canary.percent}%` : ''
      const state = shownState(summary) + canaryNote
      const row = [name, String(revision), state, showHealthy(...slices)]
      return hasEnvironments ? [...row, environment] : row
    },
  )
  const emptyMessage =
    'No blueprints yet. To create one: aether run app.jar, or aether blueprint apply <file>.'
  const columns = ['blueprint', 'revision', 'state', 'healthy']
  const text = plainTable(hasEnvironments ? [...columns, 'environment'] : columns, rows)
  return ok({ data: response.value, text: rows.length === 0 ? emptyMessage : text })
}

export async function status(name: string, session: Session): CommandOutcome {
  const found = await fetchBlueprintStatus(name, session)
  return found.ok ? ok({ data: found.value, text: formatStatus(found.value) }) : found
}

export async function history(name: string, { server }: Session): CommandOutcome {
  const response = await callApi(server, getBlueprintHistory, { params: { name } })
  if (!response.ok) return response
  const rows = response.value.versions.map((version) => {
    const { revision, appliedMs, by, slices, hasFailed, isEndedCanary } = version
    let label = String(revision)
    if (hasFailed) label += ' (failed)'
    if (isEndedCanary) label += ' (ended canary)'
    return [label, formatUtcMinute(appliedMs), by, slicesText(slices)]
  })
  const reasons = response.value.versions.flatMap(({ failure }) =>
    failure ? describeFailure(failure) : [],
  )
  const text = [plainTable(['revision', 'applied (UTC)', 'by', 'slices'], rows), ...reasons].join(
    '\n',
  )
  return ok({ data: response.value, text })
}

export async function restart(
  name: string,
  slice: string | undefined,
  session: Session,
): CommandOutcome {
  const args = { params: { name }, body: { slice } }
  return awaitRollout(await callApi(session.server, restartBlueprint, args), session)
}

export async function scale(
  name: string,
  slice: string,
  instances: number,
  session: Session,
): CommandOutcome {
  const args = { params: { name }, body: { slice, instances } }
  const scaled = await callApi(session.server, scaleBlueprint, args)
  if (scaled.ok && !session.json) {
    const note = `the next apply resets the instance count to the value in the blueprint file. To keep the new count, set instances = ${instances} in the file`
    session.environment.stderr.write(`note: ${note}\n`)
  }
  if (!scaled.ok || instances > 0) return awaitRollout(scaled, session)
  printNotes([`waiting until ${slice} has finished its open requests and stopped`], session)
  return awaitRollout(scaled, session, slice)
}

export async function promote(name: string, session: Session): CommandOutcome {
  return awaitRollout(await callApi(session.server, promoteCanary, { params: { name } }), session)
}

export async function rollback(
  name: string,
  flags: { readonly revision?: number; readonly allowBlocked?: true },
  session: Session,
): CommandOutcome {
  const args = { params: { name }, body: flags }
  const applied = await callApi(session.server, rollBackBlueprint, args)
  if (!applied.ok) return applied
  const { targetRevision, slices, notes = [] } = applied.value
  if (!session.json) {
    const target = targetRevision === undefined ? '' : `revision ${targetRevision}: `
    const versions = slicesText(slices) || 'no slices'
    session.environment.stderr.write(`Rolling ${name} back to ${target}${versions}\n`)
  }
  printNotes(notes, session)
  const rollout = await untilHealthy(name, applied.value.revision, session)
  if (!rollout.ok) return rollout
  return ok({
    data: { ...rollout.value, targetRevision, notes },
    text: formatStatus(rollout.value),
  })
}

async function awaitRollout(
  applied: Result<AppliedRevision, Failure>,
  session: Session,
  pausedSlice?: string,
): CommandOutcome {
  if (!applied.ok) return applied
  const { name, revision, startedTask } = applied.value
  const rollout = await untilHealthy(name, revision, session, { startedTask, pausedSlice })
  return rollout.ok ? ok({ data: rollout.value, text: formatStatus(rollout.value) }) : rollout
}

export async function remove(name: string, withData: boolean, session: Session): CommandOutcome {
  const query = { data: withData || undefined }
  const removed = await callApi(session.server, deleteBlueprint, { params: { name }, query })
  if (!removed.ok) return removed
  printNotes(removed.value.notes ?? [], session)
  const wasAlreadyDeleted = removed.value.revision === 0
  const text = wasAlreadyDeleted
    ? `The data of ${name} is being deleted.`
    : `Deleted ${name}. Its instances will stop after finishing their requests.`
  return ok({ data: removed.value, text })
}

function settingsText({ settings }: AppliedRevision): readonly string[] {
  if (settings === undefined) return []
  const lines = stringify(settings).trimEnd().split('\n')
  return ['', 'Parsed settings:', '', ...lines.map((line) => plain(`  ${line}`).trimEnd())]
}

function changeText({ slice, kind, instances, from, to, java }: SliceChange): string {
  const isVersionChange = kind === 'replaced' && from !== to
  const versions = isVersionChange ? `${from} → ${to}` : (to ?? from ?? '')
  const count = kind === 'removed' ? '' : `, ${showCount(instances, 'instance')}`
  const runtime = java === undefined ? '' : ` on Java ${java}`
  return plain(`  ${kind.padEnd(9)} ${slice}: ${versions}${count}${runtime}`)
}
