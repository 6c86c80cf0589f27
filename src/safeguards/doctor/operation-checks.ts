/** Checks the conditions under which the nodes run: clocks, limits, jobs and versions. */

import type { Service } from '../../api-types/services.ts'
import { shellWord } from '../../base/shell-word.ts'
import { clockProblemOf } from './clocks.ts'
import type { Facts } from './facts.ts'
import {
  type Finding,
  FOR_EACH,
  good,
  notChecked,
  OLD_SERVER,
  onEachNode,
  orGood,
  problem,
  silentNodeFindings,
  THEN_RESTART,
  warning,
  withResponse,
} from './finding.ts'

const STATUS_COMMAND = 'aether cluster status'

/**
 * Minimum open file limit. A quarter is used for connections, and 4,096 connections are enough for
 * a few hundred concurrent builds.
 */
const OPEN_FILES_MIN = 16_384

export function checkClocks({ cluster }: Facts): Finding[] {
  return withResponse(cluster, (status) => {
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
    return [good(`the clocks of ${compared.join(', ')} agree`), ...silentNodeFindings(others)]
  })
}

export function checkLimits(facts: Facts): Finding[] {
  const openFileFindings = onEachNode(facts, ({ openFilesMax = Infinity }) => {
    if (openFilesMax >= OPEN_FILES_MIN) return []
    const next =
      'under systemd, set LimitNOFILE=65536 with: systemctl edit aether. Without systemd, run this before you start the node: ulimit -n 65536'
    return warning(`the open file limit is only ${openFilesMax}, which limits connections`, next)
  })
  const sizeFindings = withResponse(facts.repositories, ({ repositories }) => {
    const unlimitedHosted = repositories.filter(
      (each) => each.type === 'hosted' && !each.adminOnly && !each.readOnly && !each.quota,
    )
    const unlimitedProxies = repositories.filter(
      ({ type, storageBytesMax }) => type === 'proxy' && !storageBytesMax,
    )
    return [
      ...warnAboutUnlimited(unlimitedHosted, '--quota'),
      ...warnAboutUnlimited(unlimitedProxies, '--storage-bytes-max'),
    ]
  })
  return orGood(
    [...openFileFindings, ...sizeFindings],
    'the open file limit is sufficient, and repositories have size limits',
  )
}

function warnAboutUnlimited(
  repositories: readonly { readonly name: string }[],
  flag: string,
): Finding[] {
  if (repositories.length === 0) return []
  const names = repositories.map(({ name }) => name).join(', ')
  const next = `${FOR_EACH}: aether repo set <name> ${shellWord(flag)} <size>`
  return [warning(`these repositories can grow until the disks are full: ${names}`, next)]
}

export function checkJobs({ jobs }: Facts): Finding[] {
  return withResponse(jobs, (listed) => {
    const failing = listed.jobs
      .filter(({ consecutiveFailures }) => consecutiveFailures > 0)
      .map(({ node, name, lastError }) => `${node}: ${name} is failing: ${lastError}`)
      .map((summary) =>
        warning(summary, 'read the log in the support bundle: aether doctor --bundle'),
      )
    return orGood(
      [...failing, ...silentNodeFindings(listed.silent)],
      'no background job is failing',
    )
  })
}

export function checkVersions({ diagnostics, services }: Facts): Finding[] {
  const nodeFindings = withResponse(diagnostics, ({ nodes, silent }) => {
    const versions = [...new Set(nodes.map(({ version }) => version))]
    const listed = nodes.map(({ node, version }) => `${node} runs ${version}`).join(', ')
    const mixed = warning(listed, `install the same version on all nodes, ${THEN_RESTART}`)
    return [...(versions.length > 1 ? [mixed] : []), ...silentNodeFindings(silent)]
  })
  const serviceFindings = withResponse(services, (listed) =>
    listed.services.flatMap(checkServiceVersion),
  )
  return orGood(
    [...nodeFindings, ...serviceFindings],
    'all nodes run the same version, and all services are up to date',
  )
}

function checkServiceVersion(service: Service): Finding[] {
  const { name, version, newer, bundled, isPinned, refusal, failure, state } = service
  if (state === 'FAILED') {
    return [problem(`${name} ${version} has failed`, `aether logs ${shellWord(name)}`)]
  }
  const upgrade = `aether infra upgrade ${shellWord(name)}`
  const running = `${name} is ${isPinned ? 'pinned ' : ''}at ${version}`
  const failureNote = (other: string) =>
    failure?.version === other ? `, but failed to start on ${failure.node}: ${failure.reason}` : ''
  if (refusal !== undefined) {
    const next = refusal.next === undefined ? upgrade : `${refusal.next} Then run: ${upgrade}`
    return [warning(`${running}, and cannot move to ${bundled}: ${refusal.reason}`, next)]
  }
  if (newer !== undefined) {
    return [warning(`${running}, and ${newer} is available${failureNote(newer)}`, upgrade)]
  }
  const release = (it: string) => it.split('+')[0]
  const isUnused = state === 'AVAILABLE'
  if (bundled === undefined || isUnused || release(bundled) === release(version)) return []
  const next =
    isPinned === false ? upgrade : `aether infra upgrade ${shellWord(name)} ${shellWord(bundled)}`
  return [warning(`${running}, and ${bundled} comes with this node${failureNote(bundled)}`, next)]
}
