import { Agent } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { until } from './site.ts'

/** Two clients for each address, one request after the other. None is repeated: a failure is a failure. */
export class Traffic {
  /** How often each answer came. */
  readonly answers = new Map<string, number>()
  readonly failures: string[] = []
  readonly #clients: readonly Promise<void>[]
  readonly #startMs = performance.now()
  readonly #left = new Set<string>()
  readonly #method: string
  #ended = 0
  #isOver = false

  constructor(urls: readonly string[], method = 'GET') {
    this.#method = method
    this.#clients = urls.flatMap((url) => [this.#ask(url), this.#ask(url)])
  }

  /** Resolves when so many further requests have ended, well or not. */
  async more(count = 30): Promise<void> {
    const goal = this.#ended + count
    await until(() => this.#ended >= goal)
  }

  /** Nobody asks there any more; resolves when the requests under way have ended, however they did. */
  async leave(url: string): Promise<void> {
    this.#left.add(url)
    await sleep(PAUSE_MS)
  }

  /** Resolves with what has failed. */
  async end(): Promise<readonly string[]> {
    this.#isOver = true
    await Promise.all(this.#clients)
    return this.failures
  }

  async #ask(url: string): Promise<void> {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    while (!this.#isOver && !this.#left.has(url)) {
      const sentMs = performance.now()
      const answer = await sendRequest(url, {
        ...{ agent, method: this.#method, timeoutMs: ANSWER_MS },
      }).catch(({ message }: Error) => ({ status: 0, body: message }))
      const { status, body } = answer
      this.#ended++
      if (status === 200) this.answers.set(body, (this.answers.get(body) ?? 0) + 1)
      else if (!this.#left.has(url)) {
        const [from, to] = [sentMs, performance.now()].map((ms) => Math.round(ms - this.#startMs))
        this.failures.push(`${from} to ${to} ms: ${this.#method} ${url} ${status} ${body}`)
      }
      await sleep(PAUSE_MS)
    }
    agent.destroy()
  }
}

/** 60 or 400 requests a second in all: enough to meet each step of a change. */
const PAUSE_MS = rounds(100, 15)

/** Only ends a request that hangs: on a busy machine a JVM takes seconds for its first one. */
const ANSWER_MS = 60_000
