/** Checks the applications, and their isolation. */
import { shellWord } from '../../base/shell-word.ts'
import type { Facts } from './facts.ts'
import { type Finding, orGood, warning, withResponse } from './finding.ts'

/** Rollouts normally take a few minutes. The alert `AetherRolloutSlow` has the same threshold. */
const LONG_ROLLOUT_MINUTES = 15

export function checkApplications({ blueprints: listed, nowMs }: Facts): Finding[] {
  return withResponse(listed, ({ blueprints }) => {
    if (blueprints.length === 0) return []
    const findings = blueprints.flatMap(({ name, state, slices, rolloutStartedMs }) => {
      const minutes = Math.floor((nowMs - (rolloutStartedMs ?? nowMs)) / 60_000)
      const summaries = slices
        .filter(({ healthy, wanted }) => state !== 'healthy' && healthy < wanted)
        .map((it) => `${it.name} of ${name} has ${it.healthy} of ${it.wanted} healthy instances`)
      if (state === 'failed') summaries.push(`the rollout of ${name} has failed`)
      if (minutes >= LONG_ROLLOUT_MINUTES) {
        summaries.push(`${name} has been rolling out for ${minutes} minutes`)
      }
      return summaries.map((text) => warning(text, `aether blueprint status ${shellWord(name)}`))
    })
    const soleNodeFindings = blueprints.flatMap(({ name, slices }) =>
      slices.flatMap(({ name: slice, soleNode }) => {
        if (soleNode === undefined) return []
        const summary = `all instances of ${slice} of ${name} run on ${soleNode.node}, and stop if it fails`
        return warning(summary, soleNode.advice)
      }),
    )
    return orGood(
      [...findings, ...soleNodeFindings],
      `all slices are healthy, and no rollout has lasted ${LONG_ROLLOUT_MINUTES} minutes`,
    )
  })
}

export function checkIsolation({ diagnostics }: Facts): Finding[] {
  const isolation = diagnostics.ok ? diagnostics.value.isolation : undefined
  if (isolation === undefined) return []
  const byRemedy = Map.groupBy(isolation.exposed, ({ node, blueprint }) =>
    blueprint === undefined
      ? `on ${node}, with a short outage: systemctl stop aether && systemctl start aether`
      : `aether blueprint restart ${shellWord(blueprint)}`,
  )
  const exposed = [...byRemedy].map(([remedy, instances]) => {
    const ids = instances.map(({ id }) => id).join(', ')
    return warning(
      `these instances still run as the node's user, and can read its keys: ${ids}`,
      remedy,
    )
  })
  const advice = 'run only code that you trust like an administrator, or use the Linux package'
  return orGood(
    [...isolation.notes.map((note) => warning(note, advice)), ...exposed],
    "each program runs as a separate user, and cannot read the node's keys or data",
  )
}
