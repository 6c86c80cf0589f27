/** Checks of data safety: backups, replicas, clocks, disks, limits and versions. */
import { describeWeakness } from '../../api-types/cluster-strength.ts'
import { roughDuration } from '../../base/duration.ts'
import { showBytes } from '../../base/quantity.ts'
import { shellWord } from '../../base/shell-word.ts'
import { clockProblemOf } from './clocks.ts'
import type { Facts } from './facts.ts'
import {
  type Finding,
  FOR_EACH,
  given,
  good,
  notChecked,
  OLD_SERVER,
  onEachNode,
  orGood,
  problem,
  THEN_RESTART,
  unanswered,
  warning,
} from './finding.ts'
import { failuresOf } from './storage.ts'

const STATUS_COMMAND = 'aether cluster status'

/** Backup interval assumed without a schedule. */
const DEFAULT_BACKUP_INTERVAL_MS = 86_400_000

/** Age, in backup intervals, after which the last backup is overdue. */
const OVERDUE_AFTER_INTERVALS = 2

/** Minimum replicas. With fewer, losing one node leaves no majority. */
const COPIES_MIN = 3

/** Free disk fraction below which to warn. It leaves days, not hours, to enlarge a disk. */
const FREE_SHARE_MIN = 0.15

/**
 * Minimum open file limit. A quarter is used for connections, and 4,096 connections are enough for
 * a few hundred concurrent builds.
 */
const OPEN_FILES_MIN = 16_384

const SET_UP_BACKUPS = 'aether backup setup <directory on another disk, or s3://bucket>'

export const NO_BACKUP = problem('no backup has been created', SET_UP_BACKUPS)

export function checkBackup(facts: Facts): Finding[] {
  const create = 'aether backup create <directory on another machine>'
  return given(facts.backup, ({ lastMs, schedules, silent }) => {
    const findings = schedules.flatMap(({ node, directory, failure }) =>
      failure === undefined
        ? []
        : problem(`${node}: ${failure}`, `aether backup verify ${shellWord(directory)}`),
    )
    const diagnosed = facts.diagnostics.ok ? facts.diagnostics.value.nodes : []
    for (const { node, backup } of diagnosed) {
      if (!backup?.isOnDataDisk) continue
      const next = `on ${node}: ${SET_UP_BACKUPS}`
      findings.push(warning(`${node}: ${backup.directory} is on the same disk as the data`, next))
    }
    findings.push(...unanswered(silent))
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

export function checkCopies({ cluster }: Facts): Finding[] {
  return given(cluster, (status) => {
    const reason = describeWeakness(status)
    if (reason !== undefined) return [problem(reason, STATUS_COMMAND)]
    const holders = status.members.filter(({ replicas }) => replicas > 0).length
    const copies = Math.min(holders, status.partitions?.replicas ?? COPIES_MIN)
    if (copies >= COPIES_MIN) return [good(`all data has ${copies} copies`)]
    const count = copies === 1 ? 'one copy' : `${copies} copies`
    const summary = `the data has only ${count}`
    return [warning(summary, 'for each additional node: aether cluster invite')]
  })
}

export function checkClocks({ cluster }: Facts): Finding[] {
  return given(cluster, (status) => {
    const { clocks, hasQuorum, members } = status
    if (clocks === undefined) return [OLD_SERVER]
    if (!hasQuorum || !clocks.isKnown)
      return [
        notChecked(
          'clocks were not compared, because too few nodes report their clock time',
          STATUS_COMMAND,
        ),
      ]
    const clockProblem = clockProblemOf(status)
    if (clockProblem !== undefined) {
      return [problem(clockProblem.text, 'on each machine: timedatectl set-ntp true')]
    }
    if (members.length === 1) return [good('no clock jumps were detected')]
    // Exclude members that are down, whose last clock report stays valid for a minute.
    const isUp = (node: string) => members.some(({ id, state }) => id === node && state !== 'down')
    const compared = clocks.offsets.map(({ node }) => node).filter(isUp)
    const others = members.map(({ id }) => id).filter((id) => !compared.includes(id))
    return [good(`the clocks of ${compared.join(', ')} agree`), ...unanswered(others)]
  })
}

export function checkDisks({ cluster }: Facts): Finding[] {
  const next = 'increase the disk size, or see what takes the space: aether storage'
  return given(cluster, ({ members }) => {
    const findings = members.flatMap(({ id, state, vitals }) => {
      if (state === 'down' || !vitals?.diskTotalBytes) return unanswered([id])
      const { diskFreeBytes, diskTotalBytes, isFull } = vitals
      const summary = `${id}: ${showBytes(diskFreeBytes)} of ${showBytes(diskTotalBytes)} are free`
      if (isFull) return problem(summary, next)
      return diskFreeBytes < diskTotalBytes * FREE_SHARE_MIN ? warning(summary, next) : []
    })
    return orGood(findings, `at least ${FREE_SHARE_MIN * 100}% of each disk is free`)
  })
}

export function checkObjectStore({ storage }: Facts): Finding[] {
  const next = 'aether storage'
  return given(storage, ({ nodes, silent }) => {
    const failures = nodes.flatMap(failuresOf).map((failure) => problem(failure, next))
    if (nodes.every((node) => node.storage === undefined)) return failures
    const unchecked = nodes.flatMap(({ node, storage }) => (storage?.isChecked ? [] : node))
    const unknown = unchecked.map((node) =>
      notChecked(`${node} has not read from the object store yet`, next),
    )
    return orGood(
      [...failures, ...unknown, ...unanswered(silent)],
      'every node can read the object store',
    )
  })
}

export function checkLimits(facts: Facts): Finding[] {
  const files = onEachNode(facts, ({ openFilesMax = Infinity }) => {
    if (openFilesMax >= OPEN_FILES_MIN) return []
    const next =
      'under systemd, set LimitNOFILE=65536 with: systemctl edit aether. Without systemd, run this before you start the node: ulimit -n 65536'
    return warning(`the open file limit is only ${openFilesMax}, which limits connections`, next)
  })
  const growth = given(facts.repositories, ({ repositories }) => {
    const hosted = repositories.filter(
      ({ type, adminOnly, quota }) => type === 'hosted' && !adminOnly && !quota,
    )
    const proxies = repositories.filter(
      ({ type, storageBytesMax }) => type === 'proxy' && !storageBytesMax,
    )
    return [
      ...warnIfUnlimited(hosted, '--quota'),
      ...warnIfUnlimited(proxies, '--storage-bytes-max'),
    ]
  })
  return orGood(
    [...files, ...growth],
    'the open file limit is sufficient, and repositories have size limits',
  )
}

function warnIfUnlimited(
  repositories: readonly { readonly name: string }[],
  flag: string,
): Finding[] {
  if (repositories.length === 0) return []
  const names = repositories.map(({ name }) => name).join(', ')
  const next = `${FOR_EACH}: aether repo set <name> ${shellWord(flag)} <size>`
  return [warning(`these repositories can grow until the disks are full: ${names}`, next)]
}

export function checkJobs({ jobs }: Facts): Finding[] {
  return given(jobs, (listed) => {
    const failing = listed.jobs
      .filter(({ consecutiveFailures }) => consecutiveFailures > 0)
      .map(({ node, name, lastError }) => `${node}: ${name} is failing: ${lastError}`)
      .map((summary) =>
        warning(summary, 'read the log in the support bundle: aether doctor --bundle'),
      )
    return orGood([...failing, ...unanswered(listed.silent)], 'no background job is failing')
  })
}

export function checkVersions({ diagnostics, services }: Facts): Finding[] {
  const nodeFindings = given(diagnostics, ({ nodes, silent }) => {
    const versions = [...new Set(nodes.map(({ version }) => version))]
    const listed = nodes.map(({ node, version }) => `${node} runs ${version}`).join(', ')
    const mixed = warning(listed, `install the same version on all nodes, ${THEN_RESTART}`)
    return [...(versions.length > 1 ? [mixed] : []), ...unanswered(silent)]
  })
  const serviceFindings = given(services, (listed) =>
    listed.services.flatMap(({ name, version, newer, failure, state }) => {
      if (state === 'FAILED')
        return problem(`${name} ${version} has failed`, `aether logs ${shellWord(name)}`)
      if (newer === undefined) return []
      const failureNote =
        failure?.version === newer ? `, but failed to start on ${failure.node}` : ''
      return warning(
        `${name} is at ${version}, and ${newer} is available${failureNote}`,
        `aether infra upgrade ${shellWord(name)}`,
      )
    }),
  )
  return orGood(
    [...nodeFindings, ...serviceFindings],
    'all nodes run the same version, and all services are up to date',
  )
}
