/** What happens in a seed: any history of members, with faults, and last a replacement. */
import type { Random } from '../random.ts'
import { FAULTS, type FaultKind } from './fault.ts'
import type { ChangeKind } from './operator.ts'

/** A change of the members and faults at the same time, while clients write. */
export type Step = { readonly change?: ChangeKind; readonly faults: readonly FaultKind[] }

export type Plan = { readonly founders: number; readonly steps: readonly Step[] }

const STEPS = 4

/** With fewer than three a lost disk is a lost quorum. */
const MEMBERS_MIN = 3
const MEMBERS_MAX = 6

export function drawPlan(random: Random): Plan {
  const founders = random.pick([3, 3, 4, 5])
  const steps: Step[] = []
  let members = founders
  for (let count = 0; count < STEPS; count++) {
    const step = drawStep(random, members)
    steps.push(step)
    if (step.change === 'add') members++
    if (step.change === 'drain' || step.change === 'remove') members--
  }
  return { founders, steps: [...steps, { change: 'replace', faults: [] }] }
}

function drawStep(random: Random, members: number): Step {
  const faults = random.shuffled(Object.keys(FAULTS) as FaultKind[]).slice(0, random.int(1, 2))
  // While the original is away its copy is let in, with promises forgotten: the manual forbids it.
  if (faults.includes('clone')) return { faults: ['clone'] }
  const changes: ChangeKind[] = ['replace']
  if (members < MEMBERS_MAX) changes.push('add')
  if (members > MEMBERS_MIN) changes.push('drain', 'drain', 'remove')
  return random.chance(0.6) ? { change: random.pick(changes), faults } : { faults }
}
