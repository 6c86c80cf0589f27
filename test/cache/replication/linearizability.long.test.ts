import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { checkLinearizability, type Operation } from '../../system/sim/linearizability.ts'
import { Random } from '../../system/sim/random.ts'
import { type RegisterInput, registerModel, UNWRITTEN } from '../../system/sim/register.ts'
import type { RawClient } from '../redis/place.ts'
import { Circle } from './circle.ts'

const NAMES = ['a', 'b', 'c']
const KEYS = ['tea', 'milk', 'bread']
const OPEN = ['aether.open', 'prices', '{"replicas":3,"writeQuorum":2}', 'com.acme:shop', '1']
const CLIENTS = 6
const FAULTS = 5

/** Clients of a cache, whose operations are recorded with their times. */
class Readers {
  readonly history: Operation<RegisterInput, string>[] = []
  readonly #circle: Circle
  readonly #random: Random
  #isOver = false
  #count = 0

  constructor(circle: Circle, random: Random) {
    this.#circle = circle
    this.#random = random
  }

  async run(): Promise<void> {
    await Promise.all(Array.from({ length: CLIENTS }, () => this.#work()))
  }

  end(): void {
    this.#isOver = true
  }

  async #work(): Promise<void> {
    let client: RawClient | undefined
    while (!this.#isOver) {
      if (client === undefined || client.socket.destroyed) {
        client = this.#circle.client(this.#random.pick([...this.#circle.members.keys()]))
        await client.ask('select', 'prices')
      }
      const key = this.#random.pick(KEYS)
      if (this.#random.next() < 0.5) await this.#get(client, key)
      else await this.#put(client, key)
      await sleep(this.#random.int(0, 20))
    }
  }

  async #get(client: RawClient, key: string): Promise<void> {
    const called = performance.now()
    const reply = await client.ask('get', key)
    // A read without an answer tells nothing.
    if (!reply.startsWith('$')) return
    const output = reply === '$-1' ? UNWRITTEN : (reply.split(' ')[1] ?? '')
    this.history.push({ input: { kind: 'get', key }, called, returned: performance.now(), output })
  }

  async #put(client: RawClient, key: string): Promise<void> {
    const input = { kind: 'put', key, value: `${++this.#count}` } as const
    const called = performance.now()
    const reply = await client.ask('set', key, input.value)
    const returned = performance.now()
    if (reply === '+OK') this.history.push({ input, called, returned, output: '' })
    // It was never tried.
    else if (!reply.startsWith('-TRYAGAIN')) this.history.push({ input, called })
  }
}

const TITLE = 'a cache with a quorum is like a single copy while nodes die and are cut off: seed %i'

test.each(seeds(rounds(2, 6)))(TITLE, expectLinearizable)

async function expectLinearizable(seed: number): Promise<void> {
  const random = new Random(seed)
  const circle = await new Circle().start(...NAMES)
  try {
    await circle.settled()
    expect(await circle.client('a').ask(...OPEN)).toBe('+OK')
    const readers = new Readers(circle, random.split('clients'))
    const running = readers.run()
    const faults = random.split('faults')
    for (let count = 0; count < FAULTS; count++) {
      await circle.settled()
      await sleep(faults.int(0, 300))
      const [first, ...others] = faults.shuffled(NAMES) as [string, string, string]
      const isFatal = faults.chance(0.7)
      // What it writes now is nowhere else, if it answers before others have it.
      const cuts = others.slice(0, faults.int(isFatal ? 0 : 1, isFatal ? 2 : 1))
      for (const other of cuts) await circle.cut(first, other)
      await sleep(faults.int(0, 1_500))
      if (isFatal) await circle.kill(first)
      circle.mend()
      if (isFatal) await circle.start(first)
    }
    await circle.settled()
    readers.end()
    await running
    expect(readers.history.length).toBeGreaterThan(100)
    expect(checkLinearizability(registerModel, readers.history)).toEqual({ kind: 'linearizable' })
  } finally {
    await circle.end()
  }
}
