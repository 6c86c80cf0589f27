/** Runs one sequence against the model and new real servers, up to the first difference. */
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect, isDeepStrictEqual } from 'node:util'
import { expectedState, RULES } from './model/index.ts'
import { Site } from './model/site.ts'
import { ADMINISTRATION } from './real/administration.ts'
import { BUNDLES } from './real/bundles.ts'
import { READS } from './real/reads.ts'
import { STAGES } from './real/stages.ts'
import { realAudit, realState } from './real/state.ts'
import { World } from './real/world.ts'
import { WRITES } from './real/writes.ts'
import type { Step } from './universe.ts'

export type Difference = {
  /** What differs; a shorter sequence shows the same fault only if this is the same. */
  topic: string
  lines: string[]
  /** The steps that ran, with their real answers. */
  history: { step: Step; answer?: unknown }[]
}

/** `patienceMs` is how long the audit log and the state may lag behind an answer. */
export type Setting = { nodeCount: number; patienceMs: number; subject: Subject }

/** A model, with the requests and the state by which a server is compared with it. */
type Subject = typeof FILES & { isPossible?: (site, step: Step) => boolean }

/** Single files under permissions, quotas, claims and bundles. */
export const FILES = {
  newModel: () => ({
    outside: new Site({ isClosed: false }),
    inside: new Site({ isClosed: true }),
  }),
  rules: RULES,
  requests: { ...WRITES, ...STAGES, ...READS, ...BUNDLES, ...ADMINISTRATION },
  expectedState,
  realState,
  realAudit,
}

const POLL_MS = 20

export async function compare(
  steps: readonly Step[],
  { nodeCount, patienceMs, subject }: Setting,
): Promise<Difference | undefined> {
  await using world = await World.start(nodeCount)
  const model = subject.newModel()
  const history: Difference['history'] = []

  async function compareAnswer(step: Step) {
    const site = step.site ?? 'outside'
    const server = await world.server(site)
    server.turnToNextNode()
    server.lastRefusal = undefined
    const answer = (await subject.requests[step.kind](server, step, world)) ?? 'done'
    history.at(-1).answer = answer
    const outcomes = subject.rules[step.kind](model[site], step, answer, model)
    const outcome = outcomes.find((outcome) => isDeepStrictEqual(outcome.answer, answer))
    outcome?.effect?.()
    if (outcome) return undefined
    const allowed = new Set(outcomes.map((outcome) => show(outcome.answer)))
    const lines = [`model:  ${[...allowed].join(' or ')}`, `server: ${show(answer)}`]
    if (server.lastRefusal) lines.push(`its last refusal: ${server.lastRefusal}`)
    return { topic: `the answer to ${step.kind}`, lines, history }
  }

  async function compareLines(topic: string, site: string, expected, real) {
    if (!world.servers.has(site)) return undefined
    const deadlineMs = performance.now() + patienceMs
    for (;;) {
      const lines = differingLines(expected(model[site]), await real(world.servers.get(site)))
      if (lines.length === 0) return undefined
      if (performance.now() > deadlineMs) return { topic: `${topic} ${site}`, lines, history }
      await sleep(POLL_MS)
    }
  }

  const compareState = (site) =>
    compareLines('the state', site, subject.expectedState, subject.realState)
  const compareAudit = (site) =>
    subject.realAudit &&
    compareLines('the audit log', site, ({ audit }) => audit, subject.realAudit)

  for (const step of steps) {
    if (subject.isPossible?.(model.outside, step) === false) continue
    history.push({ step })
    try {
      const changed = step.kind === 'carryBundle' ? 'inside' : (step.site ?? 'outside')
      const difference = (await compareAnswer(step)) ?? (await compareState(changed))
      if (difference) return difference
    } catch (error) {
      return { topic: `the end of ${step.kind}`, lines: [String(error.stack)], history }
    }
  }
  return (await compareAudit('outside')) ?? (await compareAudit('inside'))
}

/** A value on one line, as source code. */
export function show(value: unknown): string {
  return inspect(structuredClone(value), { breakLength: Infinity, compact: true, depth: null })
}

/** The order of the lines does not matter, but their number does. */
function differingLines(expected: readonly string[], real: readonly string[]): string[] {
  const surplus = [...real]
  const missing = []
  for (const line of expected) {
    if (surplus.includes(line)) surplus.splice(surplus.indexOf(line), 1)
    else missing.push(line)
  }
  return [
    ...missing.map((line) => `only the model:  ${line}`),
    ...surplus.map((line) => `only the server: ${line}`),
  ]
}
