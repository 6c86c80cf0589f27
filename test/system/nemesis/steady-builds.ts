/** Downloads and deploys at a steady rate, and records the failed requests. */
import { setTimeout as sleep } from 'node:timers/promises'
import { sendRequest } from '../../support/fixture/cluster.ts'

/** Gradle's response timeout, which is the shortest of the build tools. */
const TIMEOUT_MS = 30_000

/** Builds wait for their responses. This many downloads are six Maven builds with five threads. */
const IN_FLIGHT_MAX = 30

/** One file is stored inside its record, and the other as a blob. */
const SIZES = { pom: 300, jar: 100_000 }

export type Rates = { readonly readsPerSecond: number; readonly deploysPerSecond: number }

export class SteadyBuilds {
  readonly reads = new Outcomes()
  readonly deploys = new Outcomes()
  repeated = 0
  readonly #origins: readonly string[]
  readonly #headers: Readonly<Record<string, string>>
  readonly #stored: string[] = []
  readonly #running: Promise<unknown>[] = []
  #files = 0
  #isStopping = false

  constructor(origins: readonly string[], headers: Readonly<Record<string, string>>) {
    this.#origins = origins
    this.#headers = headers
  }

  /** Deploys the files that are read later. */
  async store(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const path = this.#nextPath()
      const failure = await this.#deploy(path, index)
      if (failure !== undefined) throw new Error(failure)
      this.#stored.push(path)
    }
  }

  start({ readsPerSecond, deploysPerSecond }: Rates): void {
    this.#running.push(
      this.#repeat(readsPerSecond, (turn) => this.reads.record(this.#read(turn))),
      this.#repeat(deploysPerSecond, (turn) =>
        this.deploys.record(this.#deploy(this.#nextPath(), turn)),
      ),
    )
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#running)
  }

  async #repeat(perSecond: number, send: (turn: number) => Promise<void>): Promise<void> {
    const requests = new Set<Promise<unknown>>()
    for (let turn = 0; !this.#isStopping; turn++) {
      if (requests.size >= IN_FLIGHT_MAX) await Promise.race(requests)
      const request = send(turn).then(() => requests.delete(request))
      requests.add(request)
      await sleep(1_000 / perSecond)
    }
    await Promise.all(requests)
  }

  #nextPath(): string {
    const name = `library${this.#files >> 1}`
    return `org/example/${name}/1.0/${name}-1.0.${this.#files++ % 2 === 0 ? 'jar' : 'pom'}`
  }

  async #read(turn: number): Promise<string | undefined> {
    const path = this.#stored[turn % this.#stored.length]
    const { status, body } = await this.#send(turn, `public/${path}`, {})
    return status === 200 && body === contentOf(path)
      ? undefined
      : `GET ${path}: ${status} ${body.slice(0, 300)}`
  }

  async #deploy(path: string, turn: number): Promise<string | undefined> {
    const { status, body } = await this.#send(turn, `releases/${path}`, {
      method: 'PUT',
      body: contentOf(path),
    })
    return status === 201 ? undefined : `PUT ${path}: ${status} ${body}`
  }

  /**
   * Sends a request. Like the HTTP client of Maven, repeats it if the connection is closed without a
   * response, which is how HAProxy passes on that a node has closed an idle connection.
   */
  async #send(turn: number, path: string, options: object) {
    const url = `${this.#origins[turn % this.#origins.length]}/repository/${path}`
    const send = () =>
      sendRequest(url, { ...options, headers: this.#headers, timeoutMs: TIMEOUT_MS })
    const repeat = (error) => {
      if (error.code !== 'ECONNRESET') throw error
      this.repeated++
      return send()
    }
    return send()
      .catch(repeat)
      .catch(({ message }) => ({ status: 0, body: message }))
  }
}

class Outcomes {
  readonly failures: string[] = []
  count = 0
  longestMs = 0

  async record(request: Promise<string | undefined>): Promise<void> {
    const startMs = performance.now()
    const failure = await request
    this.count++
    this.longestMs = Math.max(this.longestMs, Math.round(performance.now() - startMs))
    if (failure !== undefined) this.failures.push(failure)
  }

  toString(): string {
    return `${this.failures.length} of ${this.count} failed, and the slowest took ${this.longestMs} ms`
  }
}

function contentOf(path: string): string {
  if (path.endsWith('.jar')) return path.padEnd(SIZES.jar)
  const name = path.split('/')[2]
  const coordinates = `<groupId>org.example</groupId><artifactId>${name}</artifactId><version>1.0</version>`
  return `<project><modelVersion>4.0.0</modelVersion>${coordinates}</project>`.padEnd(SIZES.pom)
}
