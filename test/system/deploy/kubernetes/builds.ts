/** Builds that deploy and resolve through the Service. No request is repeated. */
import { once } from 'node:events'
import * as http from 'node:http'
import * as https from 'node:https'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { extended, hex, releaseOf } from '../../nemesis/build.ts'
import { Random } from '../../sim/random.ts'

export type BuildTarget = {
  readonly host: string
  readonly token: string
  readonly tls?: { readonly ca: string; readonly servername: string }
}

/** Ends the builds of a test that hangs. */
const BUILDS_MAX = 3_000
const PAUSE_MS = 300
const TIMEOUT_MS = 30_000

export class Builds {
  readonly failures: string[] = []
  requests = 0
  /** The SHA-256 of each file that was acknowledged, by its path. */
  readonly #deployed = new Map<string, string>()
  readonly #target: BuildTarget
  readonly #random = new Random(1)
  #count = 0

  constructor(target: BuildTarget) {
    this.#target = target
  }

  /** One build after the other, for as long as `work` takes. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isDone = false
    const ended = Promise.allSettled([work]).then(() => {
      isDone = true
    })
    while (!isDone && this.#count < BUILDS_MAX) {
      await this.build().catch((cause) => this.failures.push(`${new Date().toJSON()} ${cause}`))
      await Promise.race([ended, sleep(PAUSE_MS)])
    }
    return work
  }

  /** Deploys a release as Maven does, and resolves it on another connection. */
  async build(): Promise<void> {
    const name = { artifactId: 'app', version: `1.${++this.#count}`, builder: 'test' }
    const build = releaseOf(this.#random, name)
    for (const { path, bytes, sha256 } of build.files) {
      await this.#send('PUT', path, bytes)
      this.#deployed.set(path, sha256)
    }
    for (const path of build.metadata) {
      await this.#send('PUT', path, extended(await this.#send('GET', path), build))
    }
    for (const { path } of build.files) await this.#check(path)
  }

  /** Rejects unless everything that was acknowledged is served with its bytes. */
  async checkAll(): Promise<void> {
    for (const path of this.#deployed.keys()) await this.#check(path)
  }

  async #check(path: string): Promise<void> {
    const found = hex('sha256', await this.#send('GET', path))
    if (found !== this.#deployed.get(path)) throw new Error(`${path} has other bytes`)
  }

  async #send(method: string, path: string, body?: Buffer): Promise<Buffer> {
    const { host, token, tls } = this.#target
    this.requests++
    const request = (tls ? https : http).request({
      ...tls,
      host,
      port: 8080,
      method,
      path: `/repository/${path}`,
      headers: { Authorization: `Bearer ${token}` },
      agent: false,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    const [response] = await once(request.end(body), 'response')
    const answer = await buffer(response)
    const isFirstBuild = this.#count === 1 && response.statusCode === 404 && path.endsWith('.xml')
    if (response.statusCode < 300 || isFirstBuild) return answer
    throw new Error(`${method} ${path}: ${response.statusCode} ${answer}`)
  }
}
