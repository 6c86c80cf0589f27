import type { Job, Jobs } from '../../base/jobs.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Hosting } from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import { firstUnanswered, stands } from '../policy/claims/check-state.ts'
import {
  type AnswerParts,
  applyAnswer,
  missingShares,
  shareWithCentrals,
} from '../policy/claims/claim-changes.ts'
import { isClaimed } from '../policy/claims/claim-store.ts'
import { targetNamed, withEnclosing } from '../policy/claims/claim-target.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { isRestoreRunning } from '../store/restore-state.ts'
import { CentralQuestions, type Outcome, type QuestionParts } from './central-questions.ts'
import { settingsKeyOf } from './upstream-keys.ts'

type ClaimCheckParts = AnswerParts &
  QuestionParts & { readonly hosting: Hosting; readonly jobs: Jobs }

/** Job interval. It bounds the delay after a proxy is added, unless a request needs an answer. */
const INTERVAL_MS = 60_000

/** Time between scans of all claims, which find those that another node has left unanswered. */
const SWEEP_INTERVAL_MS = 60 * 60_000

/** Time that a download waits for the answers, which take about five requests. */
const WAIT_MS_MAX = 4_000

/** Limit on the queue. The claims of a larger import are left to a scan. */
const QUEUED_MAX = 1_000

type Question = PromiseWithResolvers<void> & {
  /** Set once a request waits. All share it, so a hanging server delays an artifact only once. */
  deadline?: Promise<void>
}

/** False if the run has to stop, because no server can be asked. */
type MayContinue = Promise<Result<boolean, Refusal>>

/**
 * Asks Central whether it already publishes what a deploy has claimed, and corrects the claim. A
 * claim without an answer stands. Every node runs the job, and its writes are conditional.
 */
export class ClaimCheck {
  readonly #parts: ClaimCheckParts
  readonly #job: Job
  readonly #questions: CentralQuestions
  /** The claims that this node has made or that a request waits for, by name. */
  readonly #queue = new Map<string, Question>()
  /** The last scan of all claims, unless claims may have been left unanswered since. */
  #sweep: { readonly settings: string; readonly timeMs: number } | undefined

  constructor(parts: ClaimCheckParts) {
    this.#parts = parts
    this.#questions = new CentralQuestions(parts)
    this.#job = parts.jobs.add({
      name: 'claim-check',
      intervalMs: INTERVAL_MS,
      run: (signal) => this.run(signal),
      failure: 'could not check claims against Central; will retry. The claims stand meanwhile',
    })
  }

  open(): void {
    this.#job.start(0)
  }

  wake(): void {
    this.#job.wake()
  }

  /** Forgets the cached listings, and asks again where there was no answer. */
  reset(): void {
    this.#questions.reset()
    this.#sweep = undefined
    this.wake()
  }

  /** Queues the question about a claim, and about those that enclose it. */
  enqueue(name: string): void {
    if (this.#queue.size >= QUEUED_MAX) this.#sweep = undefined
    else if (!this.#queue.has(name)) this.#queue.set(name, Promise.withResolvers())
    this.wake()
  }

  /** Waits briefly for the answers about a claim. Returns false if none can be expected. */
  async awaitAnswers(name: string, waitMsMax = WAIT_MS_MAX): Promise<boolean> {
    const { sleep } = this.#parts
    if ((await this.#questions.answering()).length === 0) return false
    const question: Question = this.#queue.get(name) ?? Promise.withResolvers()
    this.#queue.set(name, question)
    question.deadline ??= sleep(WAIT_MS_MAX)
    this.wake()
    await Promise.race([question.promise, question.deadline, sleep(waitMsMax)])
    return true
  }

  /** Reports whether the proxy is Central, and has answered this node's last question, if any. */
  async isAnswering(proxy: ProxyRepository): Promise<boolean> {
    return (await this.#questions.answering()).some(({ name }) => name === proxy.name)
  }

  async run(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const checked = await this.#checkAll(signal)
    if (checked.ok && checked.value) return checked
    this.#sweep = undefined
    for (const { resolve } of this.#queue.values()) resolve()
    this.#queue.clear()
    return checked
  }

  async #checkAll(signal: AbortSignal): MayContinue {
    const { store, hosting, claimStore } = this.#parts
    const centrals = await this.#questions.proxies()
    // A partial restore may lack the claim that makes a question unnecessary.
    if (centrals.length === 0 || isRestoreRunning(hosting.localRestoreState())) return ok(false)
    const queued = await this.#checkQueued(signal)
    if (!queued.ok || !queued.value) return queued
    const settings = centrals.map(settingsKeyOf).join()
    const last = this.#sweep?.settings === settings ? this.#sweep.timeMs : -Infinity
    if (store.nowMs() - last < SWEEP_INTERVAL_MS) return queued
    this.#sweep = { settings, timeMs: store.nowMs() }
    // A claim is listed after those that enclose it, so most are passed over without a read.
    const standing = new Set<string>()
    for await (const listed of claimStore.entries('')) {
      if (!listed.ok) return listed
      const [name, entry] = listed.value
      const target = targetNamed(name)
      if (missingShares(this.#parts, { target, entry }, centrals).length > 0) {
        const shared = await shareWithCentrals(this.#parts, target, centrals)
        if (!shared.ok) return shared
      }
      if (target.kind !== 'artifact' && stands({ target, entry })) standing.add(name)
      if (!isClaimed(entry) || firstUnanswered([{ target, entry }]) === undefined) continue
      if (withEnclosing(target).some((each) => standing.has(each.name))) continue
      this.#queue.set(name, this.#queue.get(name) ?? Promise.withResolvers())
      const checked = await this.#checkQueued(signal)
      if (!checked.ok || !checked.value) return checked
    }
    return ok(true)
  }

  async #checkQueued(signal: AbortSignal): MayContinue {
    for (;;) {
      const awaited = this.#queue.entries().find(([, { deadline }]) => deadline !== undefined)
      const [name, question] = awaited ?? this.#queue.entries().next().value ?? []
      if (name === undefined) return ok(true)
      const checked = await this.#check(name, signal)
      if (!checked.ok || !checked.value) return checked
      this.#queue.delete(name)
      question?.resolve()
    }
  }

  /** Settles a claim and those that enclose it, widest first, as far as there are answers. */
  async #check(name: string, signal: AbortSignal): MayContinue {
    const targets = withEnclosing(targetNamed(name))
    // An answer is dropped if a deploy has made a wider claim meanwhile, hence the extra rounds.
    for (let round = 0; round < 2 * targets.length; round++) {
      const found = await this.#parts.claims.find(targets)
      if (!found.ok) return found
      const claim = firstUnanswered(found.value)
      if (claim === undefined) break
      const outcome = await unlessAborted(() => this.#questions.ask(claim.target), signal)
      if (!outcome.ok) return outcome
      if (outcome.value === 'skipped') break
      if (outcome.value === 'stopped') return ok(false)
      const centrals = await this.#questions.proxies()
      const applied = await applyAnswer(this.#parts, claim.target, outcome.value, centrals)
      if (!applied.ok) return applied
    }
    return ok(true)
  }
}

/** Ends the wait for a question at shutdown, which must not depend on a remote server. */
async function unlessAborted(ask: () => Promise<Result<Outcome, Refusal>>, signal: AbortSignal) {
  if (signal.aborted) return ok<Outcome>('stopped')
  const aborted = Promise.withResolvers<Result<Outcome, Refusal>>()
  const stop = () => aborted.resolve(ok('stopped'))
  signal.addEventListener('abort', stop)
  try {
    return await Promise.race([ask(), aborted.promise])
  } finally {
    signal.removeEventListener('abort', stop)
  }
}
