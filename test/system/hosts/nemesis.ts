/**
 * `npm run nemesis:hosts -- [--seed S] [--only kind]…`: each fault of a network once, on the test
 * bed of hosts and under load. It needs root. Exit code 1 unless all of these hold:
 *
 * 1. Nothing that was acknowledged is lost.
 * 2. Whenever requests keep failing, the status of some node names a host with the fault.
 * 3. Deploys through the balancer succeed again while the fault lasts.
 * 4. Within a minute of its end all requests succeed, and every node says `strength: full`.
 * 5. No request fails that begins 20 seconds after a single link was cut, nor when it heals.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Random } from '../sim/random.ts'
import { missingForBed, NODES, TestBed, until } from './bed.ts'
import { Clients } from './clients.ts'
import { FAULTS, type Fault, type FaultKind } from './faults.ts'
import { Load, THROUGH_BALANCER } from './load.ts'
import { outagesOf, unexplainedMs } from './outages.ts'

/** Links are given up after about ten seconds of silence, and the news takes a moment more. */
const NOTICED_MS = 20_000

/** Long enough for several requests after `NOTICED_MS`. */
const HOLD_MS = 35_000

const HEALED_MS = 60_000

const { values: flags } = parseArgs({
  options: { seed: { type: 'string' }, only: { type: 'string', multiple: true } },
})

process.exit(await main())

async function main(): Promise<number> {
  const seed = Number(flags.seed ?? Math.floor(Math.random() * 2 ** 31))
  const kinds = (flags.only ?? Object.keys(FAULTS)) as FaultKind[]
  const isKnown = kinds.every((kind) => Object.hasOwn(FAULTS, kind))
  const refusal = isKnown ? missingForBed() : `the faults are ${Object.keys(FAULTS).join(', ')}`
  if (refusal !== undefined) {
    console.error(`nemesis: ${refusal}`)
    return 2
  }
  console.log(`seed ${seed}; the same plan again: npm run nemesis:hosts -- --seed ${seed}`)
  const bed = new TestBed()
  const problems = await runCampaign(bed, kinds, new Random(seed)).catch(({ message }) => [message])
  if (problems.length > 0) console.log([bed.complaints(), ...problems.slice(0, 30)].join('\n'))
  await bed.close()
  console.log(problems.length === 0 ? 'nemesis: pass' : `nemesis: FAILED, seed ${seed}`)
  return problems.length === 0 ? 0 : 1
}

/** Resolves with what is wrong. */
async function runCampaign(bed: TestBed, kinds: FaultKind[], random: Random): Promise<string[]> {
  await bed.prepare()
  await bed.start()
  const clients = new Clients(bed)
  await clients.prepare()
  const load = new Load(bed, clients)
  const problems: string[] = []
  load.start()
  try {
    await untilHealed(load)
    for (const kind of random.shuffled(kinds)) {
      const victim = random.pick(NODES)
      console.log(`${kind} at ${victim}`)
      const found = await inject(FAULTS[kind], victim, bed, load)
      problems.push(...found.map((problem) => `${kind} at ${victim}: ${problem}`))
    }
  } catch (cause) {
    problems.push((cause as Error).message)
  }
  await load.stop()
  const losses = await load.losses()
  console.log(`${load.acknowledged} writes were acknowledged, and ${losses.length} are lost`)
  return [...losses, ...problems]
}

async function inject(fault: Fault, victim: string, bed: TestBed, load: Load): Promise<string[]> {
  const fromMs = performance.now()
  await fault.begin(bed.network, victim)
  await (fault.staysForGood ? untilHealed(load) : sleep(HOLD_MS))
  const toMs = performance.now()
  await fault.end(bed.network, victim)
  await untilHealed(load)

  const explaining = load.statuses.filter(
    (it) => it.atMs > fromMs && it.reason?.includes(`node-${victim}`),
  )
  const reasons = new Set(explaining.map(({ reason }) => reason!.replace(/\b\d{1,3}\b/g, 'N')))
  for (const reason of reasons) console.log(`  a status said: ${reason}`)
  const explainedAtMs = explaining.map(({ atMs }) => atMs)
  const problems: string[] = []
  for (const [name, all] of load.attempts) {
    for (const outage of outagesOf(all.filter(({ sentMs }) => sentMs > fromMs))) {
      const time = `from ${seconds(outage.fromMs - fromMs)} to ${seconds(outage.toMs - fromMs)}`
      const said = `${name} failed ${time}: ${outage.failure}`
      console.log(`  ${said}`)
      if (unexplainedMs(outage, explainedAtMs) > NOTICED_MS) problems.push(`unexplained: ${said}`)
      const isLate = outage.toMs > fromMs + NOTICED_MS && outage.fromMs < toMs - NOTICED_MS / 2
      if (name === THROUGH_BALANCER && isLate) problems.push(`not taken out: ${said}`)
      const isAfterNotice = outage.toMs > fromMs + NOTICED_MS
      if (fault.isBypassed && isAfterNotice) problems.push(`not bypassed: ${said}`)
    }
  }
  return problems
}

/** Waits until the latest request of each client, sent after this call, has succeeded. */
async function untilHealed(load: Load): Promise<void> {
  const sinceMs = performance.now()
  await until(() => {
    for (const [name, attempts] of load.attempts) {
      const { sentMs = 0, failure } = attempts.at(-1) ?? {}
      if (sentMs < sinceMs || failure !== undefined) return `${name}: ${failure ?? 'no answer'}`
    }
    for (const name of NODES) {
      const { atMs = 0, reason } = load.statuses.findLast(({ node }) => node === name) ?? {}
      if (atMs < sinceMs || reason !== undefined) return `${name} says: ${reason ?? 'nothing'}`
    }
    return undefined
  }, HEALED_MS)
  console.log(`  all is well after ${seconds(performance.now() - sinceMs)}`)
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}
