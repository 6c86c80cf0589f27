/** An administrator's changes of the members, made as the manual says. Each begins at full strength. */
import type { NodeId } from '../../../../src/base/ids.ts'
import type { Result } from '../../../../src/base/result.ts'
import type { Cluster } from '../../../../src/cluster/cluster.driver.ts'
import type { Random } from '../random.ts'
import type { Machine } from './machine.ts'
import type { Site } from './site.ts'

export type ChangeKind = keyof typeof CHANGES

export const CHANGES = {
  async add(site, random) {
    const taken = site.machines.map(({ id }) => id as string)
    const ids = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'].filter((id) => !taken.includes(id))
    await join(site, site.newMachine(random.pick(ids) as NodeId, random), random)
  },

  async drain(site, random) {
    await drain(site, random.pick(site.machines), random)
  },

  /** A machine is lost for good. */
  async remove(site, random) {
    await remove(site, random.pick(site.machines), random)
  },

  /** A disk is lost, mostly the oldest, and the node joins again under its id. */
  async replace(site, random) {
    const lost = random.chance(0.7) ? site.machines[0]! : random.pick(site.machines)
    await remove(site, lost, random)
    await join(site, site.newMachine(lost.id, random, lost.address), random)
  },
} satisfies Record<string, (site: Site, random: Random) => Promise<void>>

/** `aether verify`: every node reads and repairs its data. */
export async function verify(site: Site): Promise<void> {
  const asked = site.machines[0]!
  await asked.call(({ verifier }) => verifier.start())
  await site.until('progress', async () => {
    const checks = await asked.call(({ verifier }) => verifier.progress())
    const isDone = checks?.ok && checks.value.every(({ check }) => check?.state === 'done')
    return isDone ? undefined : `verify has not ended: ${JSON.stringify(checks)}`
  })
}

export async function drain(site: Site, leaving: Machine, random: Random): Promise<void> {
  site.world.trace(`${leaving.id} is drained`)
  await site.until('progress', async () => {
    const status = site.statusAt(otherThan(site, leaving, random))
    if (status?.members.every(({ id }) => id !== leaving.id)) return undefined
    const asked = otherThan(site, leaving, random)
    await asked.call(({ members }) => members.data.setDraining(leaving.id, true))
    return `${leaving.id} is still being drained`
  })
  retire(site, leaving)
}

export async function remove(site: Site, lost: Machine, random: Random): Promise<void> {
  site.world.trace(`${lost.id} is lost`)
  retire(site, lost)
  await repeat(site, lost, random, ({ members }) => members.remove(lost.id), 'not-a-member')
}

export async function join(site: Site, machine: Machine, random: Random): Promise<void> {
  site.world.trace(`${machine.id} joins`)
  machine.start()
  await repeat(site, machine, random, ({ members }) => members.add(machine.id), 'already-member')
  site.machines = [...site.machines, machine]
}

/** Asks other nodes for a change until it is made, or refused since it was made before. */
function repeat(
  site: Site,
  subject: Machine,
  random: Random,
  change: (cluster: Cluster) => Promise<Result<unknown, { readonly kind: string }>>,
  madeBefore: string,
): Promise<void> {
  let isUncertain = false
  return site.until('progress', async () => {
    const outcome = await otherThan(site, subject, random).call(change)
    const refusal = outcome?.ok === false ? outcome.error.kind : undefined
    if (outcome?.ok || (isUncertain && refusal === madeBefore)) return undefined
    isUncertain ||= outcome === undefined || refusal === 'outcome-unknown'
    isUncertain ||= refusal === 'other-change'
    return `the change of ${subject.id} is refused: ${JSON.stringify(outcome)}`
  })
}

function retire(site: Site, machine: Machine): void {
  site.machines = site.machines.filter((other) => other !== machine)
  machine.kill()
}

function otherThan(site: Site, machine: Machine, random: Random): Machine {
  return random.pick(site.machines.filter((other) => other !== machine))
}
