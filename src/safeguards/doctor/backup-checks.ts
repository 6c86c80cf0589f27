/** Checks that backups are recent, and that their key can restore them. */

import {
  HOLD_TEXT,
  PAUSE_TEXTS,
  resumeAdvice,
  TAKE_OVER_ADVICE,
} from '../../api-types/backup-pause-text.ts'
import { roughDuration } from '../../base/duration.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Facts } from './facts.ts'
import {
  type Finding,
  good,
  notChecked,
  onEachNode,
  problem,
  silentNodeFindings,
  warning,
  withResponse,
} from './finding.ts'

/** Backup interval assumed without a schedule. */
const DEFAULT_BACKUP_INTERVAL_MS = 86_400_000

/** Age, in backup intervals, after which the last backup is overdue. */
const OVERDUE_AFTER_INTERVALS = 2

const SET_UP_BACKUPS = 'aether backup setup <directory on another disk, or s3://bucket>'

const OMISSION_ADVICE =
  'fix the cause and back up again. To leave out a data directory, set backup = false for its slice'

export const NO_BACKUP = problem('no backup has been created', SET_UP_BACKUPS)

export function checkBackup(facts: Facts): Finding[] {
  const create = 'aether backup create <directory on another machine>'
  return withResponse(facts.backup, ({ lastMs, schedules, silent, isHeld, excluded = [] }) => {
    const findings = schedules.flatMap(({ node, directory, failure, advice }) =>
      failure === undefined
        ? []
        : problem(`${node}: ${failure}`, advice ?? `aether backup verify ${shellWord(directory)}`),
    )
    if (isHeld) findings.push(problem(HOLD_TEXT, TAKE_OVER_ADVICE))
    for (const item of excluded)
      findings.push(warning(`the last backup lacks ${item}`, OMISSION_ADVICE))
    const diagnosed = facts.diagnostics.ok ? facts.diagnostics.value.nodes : []
    for (const { node, backup } of diagnosed) {
      if (!backup?.isOnDataDisk) continue
      const next = `on ${node}: ${SET_UP_BACKUPS}`
      findings.push(warning(`${node}: ${backup.directory} is on the same disk as the data`, next))
    }
    findings.push(...silentNodeFindings(silent))
    const pauses = schedules.flatMap(({ node, directory, paused }) => {
      if (paused === undefined) return []
      const text = `${node}: ${PAUSE_TEXTS[paused]}`
      if (paused !== 'empty') return problem(text, resumeAdvice(directory))
      return warning(text, 'deploy an artifact, or restore a backup')
    })
    if (pauses.length > 0) return [...pauses, ...findings]
    if (lastMs === undefined) return [NO_BACKUP, ...findings]
    const ageMs = facts.nowMs - lastMs
    const summary = `the last backup started ${roughDuration(ageMs)} ago`
    const intervals = schedules.map(({ everyMs }) => everyMs)
    const everyMs = intervals.length > 0 ? Math.min(...intervals) : DEFAULT_BACKUP_INTERVAL_MS
    const isOverdue = ageMs > OVERDUE_AFTER_INTERVALS * everyMs
    return [isOverdue ? problem(summary, create) : good(summary), ...findings]
  })
}

export function checkBackupKey(facts: Facts): Finding[] {
  const schedules = facts.backup.ok ? facts.backup.value.schedules : []
  const findings = onEachNode(facts, ({ node, backup }) => {
    if (backup === undefined) return []
    const { directory, keyFile, keyId, isKeyInData } = backup
    const verify = `aether backup verify ${shellWord(directory)} --key ${shellWord(keyFile)}`
    if (isKeyInData) {
      const next =
        'move the key file out of the data directory, and set key_file in [backup] to the new path'
      return problem(`${keyFile} is inside the data directory, and would be lost with it`, next)
    }
    const expectedKeyId = schedules.find((schedule) => schedule.node === node)?.keyId
    if (expectedKeyId === undefined)
      return notChecked(
        `the backup key was not checked, because the node has not read any backup in ${directory}`,
        verify,
      )
    if (keyId === expectedKeyId) return good(`${keyFile} matches the key of the latest backup`)
    return problem(
      `${keyFile} does not match the key of the latest backup`,
      `replace ${keyFile} with your saved copy of the backup key, then run: ${verify}`,
    )
  })
  const next = 'on another machine: aether backup verify <directory> --key <your copy>'
  return [
    ...findings,
    notChecked('Aether cannot tell whether you have a copy of the key elsewhere', next),
  ]
}
