/** Clients that append messages and store objects through any node, and the check of all of it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { paginateListObjectsV2 } from '@aws-sdk/client-s3'
import { bytesOf, download, MIB, md5, outcomeOf } from '../../files/client.ts'
import type { Random } from '../sim/random.ts'
import { bucketFaults, type Message, streamFaults } from './service-verdict.ts'
import type { Services } from './services.ts'

export type ServiceReport = {
  /** Appends, and puts and deletes of objects, that were confirmed. */
  readonly messages: number
  readonly objects: number
  /** How many requests failed or got no answer, by what they got. */
  readonly unconfirmed: ReadonlyMap<string, number>
  readonly faults: readonly string[]
}

const STREAM = '/streams/nemesis'
const BUCKET = 'nemesis'
const WRITERS = 3
const THINK_MS = 100

/** Inside a record, in one chunk, and in two. The stream's tail is sealed at 8 MiB. */
const OBJECT_BYTES = [1_000, 1_000, 1_000, 100_000, 100_000, 100_000, 100_000, 5 * MIB]
const MESSAGE_BYTES = [100, 100, 1_000, 60_000]

export class ServiceLoad {
  readonly #services: Services
  readonly #random: Random
  readonly #sent = new Map<string, number | undefined>()
  readonly #possible = new Map<string, Set<string | undefined>>()
  /** Keys with an unanswered request, which may still take effect at any time. */
  readonly #uncertain = new Set<string>()
  readonly #counts = { messages: 0, objects: 0 }
  readonly #unconfirmed = new Map<string, number>()
  readonly #faults: string[] = []
  #running: Promise<void>[] = []
  #isStopping = false

  constructor(services: Services, random: Random) {
    this.#services = services
    this.#random = random
  }

  async prepare(): Promise<void> {
    const node = this.#services.nodes[0]!
    await patiently(() => this.#services.s3(node).createBucket({ Bucket: BUCKET }))
    await patiently(() => this.#demand(node, `${STREAM}/create`, { partitions: 1 }))
  }

  start(): void {
    for (let writer = 0; writer < WRITERS; writer++) {
      const keys: string[] = []
      this.#running.push(
        this.#repeat(`messages ${writer}`, (random, node) => this.#append(random, node)),
        this.#repeat(`objects ${writer}`, (random, node) => this.#changeObject(random, node, keys)),
      )
    }
  }

  /** Resolves when the last request has ended. */
  async stop(): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#running)
  }

  /** Writes once more, and reads everything, through every node. The faults are over. */
  async judge(): Promise<ServiceReport> {
    await this.#services.untilServing()
    for (const node of this.#services.nodes) await patiently(() => this.#writeThrough(node))
    const faults = [...this.#faults]
    for (const node of this.#services.nodes) {
      const messages = await patiently(() => this.#readStream(node))
      const [found, listed] = await patiently(() => this.#readBucket(node))
      const own = [
        ...streamFaults(this.#sent, messages),
        ...bucketFaults(this.#possible, found, listed),
      ]
      faults.push(...own.map((fault) => `through ${node}: ${fault}`))
    }
    const { messages, objects } = this.#counts
    return { messages, objects, unconfirmed: this.#unconfirmed, faults }
  }

  async #repeat(
    name: string,
    request: (random: Random, node: string) => Promise<void>,
  ): Promise<void> {
    const random = this.#random.split(name)
    while (!this.#isStopping) {
      await request(random, random.pick(this.#services.nodes))
      await sleep(random.int(0, 2 * THINK_MS))
    }
  }

  async #writeThrough(node: string): Promise<void> {
    const { messages, objects } = this.#counts
    await this.#append(this.#random, node)
    await this.#changeObject(this.#random, node, [])
    if (this.#counts.messages > messages && this.#counts.objects > objects) return
    throw new Error(`${node} confirms no writes although all is well`)
  }

  async #append(random: Random, node: string): Promise<void> {
    const name = `${this.#sent.size}`
    this.#sent.set(name, undefined)
    const messages = [{ value: name.padEnd(random.pick(MESSAGE_BYTES)) }]
    const answer = await this.#services.post(node, `${STREAM}/append`, { messages })
    if (answer.status === 200) this.#sent.set(name, answer.positions[0].offset)
    this.#count(
      'messages',
      answer.status === 200 ? 'ok' : `${answer.status} ${answer.detail ?? ''}`,
    )
  }

  /** Puts a new object, or replaces or deletes one of `keys`, which are this writer's own. */
  async #changeObject(random: Random, node: string, keys: string[]): Promise<void> {
    const settled = keys.filter((key) => !this.#uncertain.has(key))
    const isNew = settled.length === 0 || random.chance(0.6)
    const key = isNew ? `object-${this.#possible.size}` : random.pick(settled)
    if (isNew) keys.push(key)
    const isDelete = !isNew && random.chance(0.5)
    const body = isDelete ? undefined : bytesOf(`${random.next()}`, random.pick(OBJECT_BYTES))
    const digest = body && md5(body)
    this.#possible.set(key, (this.#possible.get(key) ?? new Set([undefined])).add(digest))
    const s3 = this.#services.s3(node)
    const target = { Bucket: BUCKET, Key: key }
    const request = body ? s3.putObject({ ...target, Body: body }) : s3.deleteObject(target)
    const outcome = await outcomeOf(request)
    if (outcome === 'ok') this.#possible.set(key, new Set([digest]))
    else this.#uncertain.add(key)
    this.#count('objects', outcome)
  }

  /** No fault of a cluster makes a request the client's mistake. */
  #count(what: 'messages' | 'objects', outcome: string): void {
    const kind = `${what} ${outcome.replace('undefined ', '').replace(/\b\d{4,}\b/g, '…')}`
    if (outcome === 'ok') this.#counts[what]++
    else this.#unconfirmed.set(kind, (this.#unconfirmed.get(kind) ?? 0) + 1)
    if (/^4\d\d /.test(outcome)) this.#faults.push(`${what}: a request got ${outcome}`)
  }

  async #readStream(node: string): Promise<Message[]> {
    const found: Message[] = []
    for (let from = 0; ;) {
      const { messages, nextOffset } = await this.#demand(node, `${STREAM}/read`, {
        from,
        max: 500,
      })
      if (messages.length === 0) return found
      for (const { offset, value } of messages) found.push({ offset, value: value.trimEnd() })
      from = nextOffset
    }
  }

  async #readBucket(node: string): Promise<[Map<string, string>, string[]]> {
    const client = this.#services.s3(node)
    const found = new Map<string, string>()
    for (const key of this.#possible.keys()) {
      try {
        found.set(key, md5(await download(client, BUCKET, key)))
      } catch (cause) {
        if (cause.name !== 'NoSuchKey') throw cause
      }
    }
    const listed: string[] = []
    for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket: BUCKET })) {
      listed.push(...Contents.map(({ Key }) => Key))
    }
    return [found, listed]
  }

  async #demand(node: string, path: string, body: object) {
    const answer = await this.#services.post(node, path, body)
    if (answer.status !== 200) throw new Error(`${node} ${path}: ${JSON.stringify(answer)}`)
    return answer
  }
}

/** A service that has just started, or taken over, may refuse for a moment. */
const ATTEMPTS = 30

async function patiently<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work()
    } catch (cause) {
      if (attempt === ATTEMPTS) throw cause
      await sleep(1_000)
    }
  }
}
