/**
 * Node's timers, clocks, randomness, sockets and files as a simulation has them, so that the shipped
 * drivers run unchanged and a seed is a history. Code outside a `VirtualProcess` gets the real ones.
 */
import crypto from 'node:crypto'
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import os from 'node:os'
import timers from 'node:timers/promises'
import tls from 'node:tls'
import { localDisk } from '../../../../src/storage/disk.ts'
import type { DiskTwin } from '../../../support/twin/disk.ts'
import type { Random } from '../random.ts'
import { MILLISECOND, SECOND, type World } from '../world.ts'
import { currentProcess, type Host, VirtualProcess } from './process.ts'
import { startVirtualTls, type VirtualNetwork, virtualTlsServer } from './sockets.ts'

/** Runs the events of the world until `main`, a process of its own, has ended. */
export async function runVirtually(
  world: World,
  network: VirtualNetwork,
  main: () => Promise<void>,
): Promise<void> {
  const restore = replaceRuntime(network, world.random.split('runtime'))
  try {
    let isOver = false
    const ended = new VirtualProcess(world, { wallOffsetMs: 0 } as Host).call(main)
    const stop = () => {
      isOver = true
    }
    ended.then(stop, stop)
    while (!isOver) {
      world.runUntil(Number.POSITIVE_INFINITY, () => true)
      // Both let all promise callbacks run; the slow one also lets the test runner work.
      await new Promise(world.events % EVENTS_PER_TURN === 0 ? setImmediate : process.nextTick)
    }
    await ended
  } finally {
    restore()
  }
}

/** Resolves when so much virtual time has passed for the calling process. */
export function sleep<T>(delayMs = 0, value?: T, options?: { signal?: AbortSignal }): Promise<T> {
  const signal = options?.signal
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    const abort = () => reject(signal?.reason)
    signal?.addEventListener('abort', abort, { once: true })
    currentProcess()!.after(delayMs * MILLISECOND, () => {
      signal?.removeEventListener('abort', abort)
      resolve(value as T)
    })
  })
}

type Callback = (...values: unknown[]) => unknown

const EVENTS_PER_TURN = 5_000

const BEGINNING_MS = Date.UTC(2030, 0, 1)

function replaceRuntime(network: VirtualNetwork, random: Random): () => void {
  const restores = [
    ...replaceTimers(),
    replace(performance, 'now', (own) => own.uptimeMs),
    replace(process, 'uptime', (own) => own.uptimeMs / 1_000),
    replace(Date, 'now', ({ world, host }) =>
      Math.round(BEGINNING_MS + world.now / MILLISECOND + host.wallOffsetMs),
    ),
    ...replaceRandomness(random),
    replace(net, 'connect', (own, address) => network.dial(own, address)),
    replace(net, 'createServer', (own) => network.createServer(own)),
    replace(tls, 'connect', (_, options) => startVirtualTls(options)),
    replace(tls, 'createServer', virtualTlsServer),
    replace(os, 'uptime', ({ world }) => world.now / SECOND),
    ...replaceFiles(),
  ]
  syncBuiltinESMExports()
  return () => {
    for (const restore of restores) restore()
    syncBuiltinESMExports()
  }
}

function replaceTimers(): (() => void)[] {
  const clear = (_: VirtualProcess, timer?: Timer) => timer?.close()
  return [
    replace(globalThis, 'setTimeout', (own, run: Callback, delayMs, ...values) =>
      new Timer(own, () => run(...values), delayMs).refresh(),
    ),
    replace(globalThis, 'setInterval', (own, run: Callback, intervalMs) => {
      const repeat = () => {
        timer.refresh()
        run()
      }
      const timer: Timer = new Timer(own, repeat, intervalMs)
      return timer.refresh()
    }),
    replace(globalThis, 'setImmediate', (own, run) => new Timer(own, run).soon()),
    replace(globalThis, 'clearTimeout', clear),
    replace(globalThis, 'clearInterval', clear),
    replace(globalThis, 'clearImmediate', clear),
    replace(timers, 'setTimeout', (_, delayMs, value, options) => sleep(delayMs, value, options)),
    replace(timers, 'setImmediate', (own) => new Promise<void>((resolve) => own.soon(resolve))),
  ]
}

/** Some small files are not written through the disk that the cluster is opened with. */
function replaceFiles(): (() => void)[] {
  return [
    ...Object.keys(localDisk).map((name) =>
      replace(localDisk, name, ({ host }, ...values) =>
        Reflect.get(host.disk, name).apply(host.disk, values),
      ),
    ),
    replace(files, 'readFile', async ({ host }, path) => `${await readWhole(host.disk, path)}`),
    // The scrub's position, which may be lost.
    replace(files, 'writeFile', async () => {}),
    // The probe of an idle disk.
    replace(files, 'open', async ({ host }) => ({
      write: async () => {},
      datasync: () => host.sync(),
      close: async () => {},
    })),
  ]
}

export async function readWhole(disk: DiskTwin, path: string): Promise<Buffer> {
  const file = await disk.open(path, 'read')
  const bytes = Buffer.alloc(file.sizeBytes)
  await file.read(bytes, 0)
  await file.close()
  return bytes
}

function replaceRandomness(random: Random): (() => void)[] {
  const bytes = (length: number) => Buffer.from(Array.from({ length }, () => random.int(0, 255)))
  const uuid = () =>
    bytes(16)
      .toString('hex')
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  return [
    replace(Math, 'random', () => random.next()),
    replace(crypto, 'randomBytes', (_, length) => bytes(length)),
    replace(crypto, 'randomUUID', uuid),
    replace(crypto, 'randomInt', (_, first, end) =>
      end === undefined ? random.int(0, first - 1) : random.int(first, end - 1),
    ),
  ]
}

/** Virtual processes get `virtual` in place of that function. Returns what takes it back. */
function replace(
  owner: object,
  name: string,
  virtual: (own: VirtualProcess, ...values: never[]) => unknown,
): () => void {
  const real = Reflect.get(owner, name)
  Reflect.set(owner, name, (...values: never[]) => {
    const own = currentProcess()
    return own === undefined ? real.apply(owner, values) : virtual(own, ...values)
  })
  return () => Reflect.set(owner, name, real)
}

/** What the drivers use of Node's `Timeout` and `Immediate`. */
class Timer {
  readonly #process: VirtualProcess
  readonly #run: () => void
  readonly #delayMs: number
  /** Only the latest start fires. */
  #starts = 0

  constructor(process: VirtualProcess, run: () => void, delayMs = 1) {
    this.#process = process
    this.#run = run
    this.#delayMs = Math.max(1, delayMs)
  }

  refresh(): this {
    this.#process.after(this.#delayMs * MILLISECOND, this.#start())
    return this
  }

  soon(): this {
    this.#process.soon(this.#start())
    return this
  }

  close(): void {
    this.#starts++
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  #start(): () => void {
    const start = ++this.#starts
    return () => {
      if (start === this.#starts) this.#run()
    }
  }
}
