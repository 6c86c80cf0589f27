import { setTimeout as sleep } from 'node:timers/promises'

/** A connection that has ended, and the process of the instance that it led to. */
type Cut = { readonly url: string; readonly pid: number; readonly when: string }

/** Holds a WebSocket and an event stream at each address, and opens them anew whenever they end. */
export class Listeners {
  readonly cuts: Cut[] = []
  /** Connections that nobody took. */
  readonly refusals: string[] = []
  /** The process that has most recently sent something. */
  latestPid: number | undefined
  readonly #listening: readonly Promise<void>[]
  readonly #over = new AbortController()
  readonly #startMs = performance.now()
  #open = 0

  /** Each address answers as `hello` does. */
  constructor(urls: readonly string[]) {
    this.#listening = urls.flatMap((url) => [
      this.#hold(`${url}events`, (heard) => this.#followStream(`${url}events`, heard)),
      this.#hold(url, (heard) => this.#followSocket(url.replace('http', 'ws'), heard)),
    ])
  }

  /** How many hear something at this moment. */
  get open(): number {
    return this.#open
  }

  /** Connections that were cut though their instance lives. */
  get unexplained(): readonly Cut[] {
    return this.cuts.filter(({ pid }) => isAlive(pid))
  }

  async close(): Promise<void> {
    this.#over.abort()
    await Promise.all(this.#listening)
  }

  async #hold(url: string, follow: (heard: (text: string) => void) => Promise<void>) {
    while (!this.#over.signal.aborted) {
      let pid: number | undefined
      const failure = await follow((text) => {
        if (pid === undefined) this.#open++
        pid = Number(/\d+$/.exec(text.trimEnd()))
        this.latestPid = pid
      }).catch((cause: Error) => cause.message)
      if (pid !== undefined) this.#open--
      if (this.#over.signal.aborted) return
      const when = `${Math.round(performance.now() - this.#startMs)} ms`
      if (pid === undefined) this.refusals.push(`${when}: ${url} ${failure}`)
      else this.cuts.push({ url, pid, when })
      await sleep(AGAIN_MS)
    }
  }

  async #followStream(url: string, heard: (text: string) => void): Promise<void> {
    const { status, body } = await fetch(url, { signal: this.#over.signal })
    if (status !== 200 || body === null) throw new Error(`${status}`)
    const decoder = new TextDecoder()
    for await (const piece of body) {
      const text = decoder.decode(piece)
      if (text.includes('data: ')) heard(text)
    }
  }

  #followSocket(url: string, heard: (text: string) => void): Promise<void> {
    return new Promise((resolve) => {
      const socket = new WebSocket(url)
      const end = () => socket.close()
      this.#over.signal.addEventListener('abort', end)
      socket.addEventListener('message', ({ data }) => heard(`${data}`))
      socket.addEventListener('close', () => {
        this.#over.signal.removeEventListener('abort', end)
        resolve()
      })
    })
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

/** As soon as browsers do, for the event stream. */
const AGAIN_MS = 100
