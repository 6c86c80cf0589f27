/**
 * Clients that delete, redeploy, block and revoke through one node, and then at once ask all nodes.
 * Once a withdrawal is acknowledged, no node may give the old answer.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type ClusterNode, sendRequest } from '../../support/fixture/cluster.ts'
import type { Random } from '../sim/random.ts'

export type WithdrawalLoadOptions = {
  readonly random: Random
  nodes(): readonly ClusterNode[]
  credentials(): Readonly<Record<string, string>>
}

type Request = { method?: string; path: string; body?: string; token?: string }
type Answer = { status: number; body: string }

/** Longer than a node waits for its lease without a quorum. */
const TIMEOUT_MS = 12_000

/** Reads of each node after a withdrawal, and the time between them. */
const READS = 10
const READ_PAUSE_MS = 5

/** Answers that may be others a moment later, or at another node. 0 stands for no answer. */
const PASSING = new Set([0, 503, 507])

const METADATA =
  '<metadata><versioning><versions><version>1.0</version></versions></versioning></metadata>'

export class WithdrawalLoad {
  readonly outcomes = { withdrawals: 0, reads: 0, refused: 0, slowestMs: 0 }
  readonly faults: string[] = []
  readonly #options: WithdrawalLoadOptions
  #running: Promise<unknown>[] = []
  #count = 0
  #isStopping = false

  constructor(options: WithdrawalLoadOptions) {
    this.#options = options
  }

  start(): void {
    const stories = [this.#deleteRelease, this.#block, this.#revokeToken, this.#disableUser]
    this.#running = stories.map(async (story) => {
      while (!this.#isStopping) {
        await story.call(this, `w${++this.#count}`).catch((cause: Error) => {
          if (!(cause instanceof Unanswered)) this.faults.push(cause.message)
          return sleep(200)
        })
      }
    })
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#running)
  }

  async #deleteRelease(name: string): Promise<void> {
    const jar = await this.#release(name, 'old')
    await this.#warm(jar)
    const path = `/repository/releases/org/withdrawn/${name}/1.0/`
    await this.#withdraw({ method: 'DELETE', path }, jar, 404)
    await this.#release(name, 'new')
    await this.#check(jar, ({ body }) => body === 'new')
  }

  async #block(name: string): Promise<void> {
    const jar = await this.#release(name, 'old')
    await this.#warm(jar)
    const target = `org.withdrawn:${name}:1.0`
    await this.#withdraw(post('services/artifact-repo/block', { target, reason: 'test' }), jar, 403)
    await this.#withdraw(post('services/artifact-repo/unblock', { target }), jar, 200)
  }

  async #revokeToken(name: string): Promise<void> {
    const { token } = await this.#create(post('tokens', { name, role: 'read' }))
    const read = { ...(await this.#release(name, 'old')), token }
    await this.#warm(read)
    await this.#withdraw({ method: 'DELETE', path: `/api/v1/tokens/${name}` }, read, 401)
  }

  async #disableUser(name: string): Promise<void> {
    const { code } = await this.#create(post('users', { name, groups: [] }))
    const password = 'a password for a test'
    const { token } = await this.#create(
      post('sign-in/new-password', { username: name, code, password }),
    )
    const grant = { subject: `user:${name}`, action: 'read', repository: 'releases' }
    await this.#create(post('grants', grant))
    const read = { ...(await this.#release(name, 'old')), token }
    await this.#warm(read)
    const path = `/api/v1/grants?${new URLSearchParams(grant)}`
    await this.#withdraw({ method: 'DELETE', path }, read, 403)
    await this.#withdraw(post(`users/${name}/disable`, {}), read, 401)
  }

  /** Deploys a complete release, and returns the request that downloads it. */
  async #release(name: string, body: string): Promise<Request> {
    const directory = `org/withdrawn/${name}`
    const jar = `${directory}/1.0/${name}-1.0.jar`
    await this.#change({ method: 'PUT', path: `/repository/releases/${jar}`, body })
    const path = `/repository/releases/${directory}/maven-metadata.xml`
    await this.#change({ method: 'PUT', path, body: METADATA })
    return { path: `/repository/releases/${jar}` }
  }

  /** Brings the answer into every node's memory. Slow nodes are not waited for. */
  async #warm(read: Request): Promise<void> {
    const reads = this.#options.nodes().map((node) => this.#send(node, read))
    await Promise.race([Promise.all(reads), sleep(100)])
  }

  async #withdraw(change: Request, read: Request, status: number): Promise<void> {
    const startMs = performance.now()
    await this.#change(change, 404)
    const { outcomes } = this
    outcomes.withdrawals++
    outcomes.slowestMs = Math.max(outcomes.slowestMs, Math.round(performance.now() - startMs))
    await this.#check(read, (answer) => answer.status === status)
  }

  async #check(read: Request, isNew: (answer: Answer) => boolean): Promise<void> {
    const reading = this.#options.nodes().map(async (node) => {
      for (let count = 0; count < READS; count++) {
        const answer = await this.#send(node, read)
        if (PASSING.has(answer.status)) return void this.outcomes.refused++
        this.outcomes.reads++
        const said = `${answer.status} ${answer.body.slice(0, 200)}`
        if (!isNew(answer)) this.faults.push(`${node.id} answers ${read.path} with ${said}`)
        await sleep(READ_PAUSE_MS)
      }
    })
    await Promise.all(reading)
  }

  /** Sends a change until it is acknowledged. A repetition may get `repeatedStatus` instead. */
  async #change(request: Request, repeatedStatus?: number): Promise<void> {
    const { random, nodes } = this.#options
    for (let attempt = 0; !this.#isStopping; attempt++) {
      const { status, body } = await this.#send(random.pick(nodes()), request)
      if ((status >= 200 && status < 300) || (attempt > 0 && status === repeatedStatus)) return
      if (!PASSING.has(status)) throw new Error(`${request.path}: ${status} ${body}`)
      await sleep(50)
    }
    throw new Unanswered()
  }

  /** Sends a change that cannot be repeated. */
  async #create(request: Request) {
    const { random, nodes } = this.#options
    const { status, body } = await this.#send(random.pick(nodes()), request)
    if (PASSING.has(status)) throw new Unanswered()
    if (status >= 300) throw new Error(`${request.path}: ${status} ${body}`)
    return JSON.parse(body)
  }

  #send({ origin }: ClusterNode, { path, token, ...options }: Request): Promise<Answer> {
    const credentials = token ? { Authorization: `Bearer ${token}` } : this.#options.credentials()
    const type = path.startsWith('/api/') && { 'Content-Type': 'application/json' }
    const headers = { ...credentials, ...type }
    return sendRequest(origin + path, { ...options, headers, timeoutMs: TIMEOUT_MS }).catch(
      ({ message }) => ({ status: 0, body: message }),
    )
  }
}

class Unanswered extends Error {}

function post(path: string, body: object): Request {
  return { method: 'POST', path: `/api/v1/${path}`, body: JSON.stringify(body) }
}
