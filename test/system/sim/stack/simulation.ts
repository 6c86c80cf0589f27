/**
 * One seed of the storage stack as it ships, drivers and transport included, on virtual machines.
 * It checks that nothing acknowledged is lost, that a good status is never false, and that after
 * each step the cluster reaches full strength with no write and no restart.
 */
import { Random } from '../random.ts'
import { SECOND, World } from '../world.ts'
import { FAULTS } from './fault.ts'
import { Inspector } from './inspector.ts'
import { CHANGES, verify } from './operator.ts'
import { drawPlan, type Plan, type Step } from './plan.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { type Item, Workload } from './workload.ts'

export type StackSimulation = {
  readonly seed: number
  /** Drawn from the seed if absent. */
  readonly plan?: Plan
  readonly watch?: (line: string) => void
}

export type StackHistory = {
  readonly seed: number
  readonly plan: Plan
  readonly violation: Error | undefined
  readonly traceHash: string
  readonly virtualSeconds: number
  readonly acknowledged: number
  readonly goodStatuses: number
}

const WRITE_SECONDS = 4

export async function simulateStack(options: StackSimulation): Promise<StackHistory> {
  const { seed, watch } = options
  const random = new Random(seed)
  const plan = options.plan ?? drawPlan(random.split('plan'))
  const world = new World(random, watch)
  const run = new Run(new Site(world, plan.founders))
  const main = () => Promise.race([run.play(plan.steps), run.inspector.watch()])
  const violation = await runVirtually(world, run.site.network, main).catch((cause) => cause)
  return {
    seed,
    plan,
    violation,
    traceHash: world.traceHash(),
    virtualSeconds: world.now / SECOND,
    acknowledged: run.workload.acknowledged.length,
    goodStatuses: run.inspector.goodStatuses,
  }
}

class Run {
  readonly site: Site
  readonly workload: Workload
  readonly inspector: Inspector

  constructor(site: Site) {
    this.site = site
    this.workload = new Workload(site)
    this.inspector = new Inspector(site, this.workload.acknowledged)
  }

  async play(steps: readonly Step[]): Promise<void> {
    const { site, workload } = this
    const { random } = site.world
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await workload.write(WRITE_SECONDS, random.split('first writes'))
    await this.#settle()
    for (const [place, step] of steps.entries()) {
      await this.#playStep(step, random.split(`step ${place}`))
    }
    await this.inspector.checkCopies()
    await workload.readEverywhere()
  }

  async #playStep({ change, faults }: Step, random: Random): Promise<void> {
    const { site, inspector, workload } = this
    site.world.trace(`step: ${[change ?? [], faults].flat().join(', ')}`)
    const intact = new Set<Item>(workload.acknowledged)
    const victims = random.split('victims').shuffled(site.machines)
    const failing = faults.map(async (kind, place) => {
      const own = random.split(kind)
      const victim = victims[place]!
      // Bits flip in copies that are there, so before anything moves.
      if (!kind.startsWith('flipped')) await sleep(own.int(0, FAULT_DELAY_MAX_MS))
      if (!site.machines.includes(victim)) return
      site.world.trace(`${kind} of ${victim.id}`)
      await FAULTS[kind]({ site, inspector, victim, intact, random: own })
    })
    const changing = async () => {
      await sleep(CHANGE_DELAY_MS)
      if (change !== undefined) await CHANGES[change](site, random.split('change'))
    }
    await Promise.all([...failing, changing(), workload.write(WRITE_SECONDS, random)])
    await this.#settle()
    if (!faults.some(isFlipOnDisk)) return
    await verify(site)
    await this.#settle()
    await inspector.checkCopies()
  }

  /** Waits for full strength, and again after the time that the latest news needs. */
  async #settle(): Promise<void> {
    await this.site.untilFullStrength()
    await sleep(SETTLE_MS)
    await this.site.untilFullStrength()
  }
}

/** Longer than the writes, so that some faults hit an idle cluster. */
const FAULT_DELAY_MAX_MS = 7_000
const CHANGE_DELAY_MS = 500
const SETTLE_MS = 3_000

function isFlipOnDisk(kind: string): boolean {
  return kind === 'flipped-chunks' || kind === 'flipped-records'
}
