/** Processes of the service without their sockets, on the stores of a node with a disk twin. */
import { randomBytes } from 'node:crypto'
import { runOperation } from '../../src/messaging/api/routes.ts'
import { Brokers } from '../../src/messaging/brokers.ts'
import { ReadAhead } from '../../src/messaging/consumers/read-ahead.ts'
import { BlockCache } from '../../src/messaging/log/block-cache.ts'
import { TailBudget } from '../../src/messaging/log/tail-budget.ts'
import { decodeRecords, encodeBatch, splitBatches } from '../../src/messaging/records/index.ts'
import { parseShares } from '../../src/messaging/shares.ts'
import { Warnings } from '../../src/messaging/warnings.ts'
import { ContextNode } from '../slice/context/fixture.ts'
import { VirtualClock } from '../support/twin/clock.ts'

export const DEFAULTS = {
  quota: 2 ** 30,
  retention: 7 * 86_400_000,
  partitions: 1,
}
const STAYS = { isGone: false, onGone: () => () => {} }

export class World {
  readonly timers = new VirtualClock()
  nowMs = Date.UTC(2026, 0)
  /** How wrong the clock of the owner's machine is. */
  ownClockAheadMs = 0
  /** Stands between the service and the map: `write` makes the write, or takes another id for it. */
  intercept = (write) => write()
  /** The same for `get` and `scan`. */
  interceptRead = (read) => read()
  /** The warnings and errors of all processes. */
  readonly logged: string[] = []
  readonly keys = new Set<string>()
  node: ContextNode
  space

  static async open(): Promise<World> {
    const world = new World()
    world.node = await ContextNode.open()
    world.space = world.node.inside.map.space('logs')
    return world
  }

  /** A new process that takes itself for the owner of these blueprints. */
  process(blueprints = { shop: {} }): Brokers {
    const { blobs } = this.node.inside
    const note = (fields, message) => this.logged.push(`${message} ${JSON.stringify(fields)}`)
    const logger = { info() {}, warn: note, error: note }
    const brokers = new Brokers({
      space: {
        get: (...args) => this.interceptRead(() => this.space.get(...args)),
        scan: (...args) => this.interceptRead(() => this.space.scan(...args)),
        write: (key, operations, options) => {
          this.keys.add(key)
          return this.intercept((requestId = options.requestId) =>
            this.space.write(key, operations, { requestId }),
          )
        },
      },
      blobs,
      blocks: new BlockCache(blobs),
      tails: new TailBudget(),
      readAhead: new ReadAhead(),
      clock: { nowMs: () => this.nowMs + this.ownClockAheadMs },
      deletionClock: { reachedMs: () => this.nowMs, stampMs: () => this.nowMs },
      timers: this.timers,
      logger,
      warnings: new Warnings(logger, this.timers),
      auditPurge: (subject, detail) => this.node.audited.push({ subject, detail }),
      newRequestId: () => crypto.randomUUID(),
      newId: () => randomBytes(16).toString('hex'),
    })
    const entries = Object.entries(blueprints)
    const settings = new Map(entries.map(([name, it]) => [name, { ...DEFAULTS, ...it }]))
    brokers.assign({ settings, shares: parseShares(settings).shares })
    return brokers
  }

  /** The broker of `shop` in a new process, which takes over from the one before. */
  async takeOver(settings = {}) {
    return got(await this.process({ shop: settings }).get('shop'))
  }

  /** The sort keys of all entries that the service has in the map. */
  async entries(): Promise<string[]> {
    const pages = await Promise.all([...this.keys].map((key) => this.space.scan(key, '')))
    return pages.flatMap(({ value }) => value.entries.map(({ sortKey }) => sortKey))
  }
}

/** The value of a result that has to be ok. */
export function got(result) {
  if (!result.ok) throw new Error(JSON.stringify(result.error))
  return result.value
}

/** An operation of the HTTP interface; resolves with its answer or its refusal. */
export async function call(broker, path: string, body = {}) {
  const answer = await runOperation(broker, `/v1${path}`, body, STAYS)
  return answer.ok ? answer.value : answer.error
}

export const messagesOf = (...values) => ({ messages: values.map((value) => ({ value })) })

/** `seen` has each message's value and attempt. */
export async function receive(broker, path: string, options = {}) {
  const { messages } = await call(broker, `${path}/receive`, options)
  return {
    seen: messages.map(({ value, attempt }) => `${value}${attempt}`).join(' '),
    receipts: messages.map(({ receipt }) => receipt),
  }
}

export async function logOf(broker, name = 't') {
  return got(await broker.ensureTopic(name)).partitions[0]
}

/** A record is a value, or `{ key, value, timestampMs }`. */
export function batchOf(records, options = {}): Uint8Array {
  const bytesOf = (text) => (text === null ? null : Buffer.from(text))
  const made = records.map((record) => {
    const { key = null, value, timestampMs = 1 } = record.length ? { value: record } : record
    return { key: bytesOf(key), value: bytesOf(value), headers: [], timestampMs }
  })
  return encodeBatch(made, options)
}

/** As `<offset> <key> <start of the value>`. */
export async function readAll(log, from = log.startOffset, maxBytes = 1_024 ** 2) {
  const lines: string[] = []
  const textOf = (bytes) => (bytes === null ? '-' : `${Buffer.from(bytes.subarray(0, 8))}`.trim())
  for (let next = from; next < log.endOffset;) {
    const batches = got(await log.read(next, maxBytes)).flatMap(splitBatches)
    const records = batches.flatMap(decodeRecords).filter(({ offset }) => offset >= next)
    lines.push(
      ...records.map(({ offset, key, value }) => `${offset} ${textOf(key)} ${textOf(value)}`),
    )
    next = records.at(-1).offset + 1
  }
  return lines
}
