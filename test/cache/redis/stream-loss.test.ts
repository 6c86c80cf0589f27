import { expect, test } from 'vitest'
import { Caches } from '../../../src/cache/caches.ts'
import {
  copyInto,
  copyItemInto,
  deleteItemFrom,
  type Span,
  spanOf,
} from '../../../src/cache/engine.ts'
import type { NamedCache } from '../../../src/cache/named-cache.ts'
import { Reply } from '../../../src/cache/redis/protocol/reply.ts'
import { Service } from '../../../src/cache/redis/server/service.ts'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'

/** One process with a cache, without connections. */
class Half {
  readonly cache: NamedCache
  readonly #client

  constructor() {
    const caches = new Caches({ bytesMax: 16 * 1_024 ** 2, nowMs: 1_000_000, seed: [1, 2] })
    const user = { name: 'a', space: 'a' }
    const service = new Service({
      ...{ caches, valueBytesMax: 1_024, userOf: () => user, random: () => 0 },
    })
    this.cache = caches.open('a/0')
    this.#client = service.addClient({ address: '', reply: new Reply(), user, wake: () => {} })
    this.#client.mayWait = false
  }

  /** The ids in the reply. */
  ask(request: string): readonly string[] {
    const client = this.#client
    client.args = request.split(' ').map((word) => spanOf(new TextEncoder().encode(word)))
    client.count = client.args.length
    client.reply.size = 0
    client.service.serve(client)
    const reply = new TextDecoder().decode(client.reply.bytes.subarray(0, client.reply.size))
    expect(reply, request).not.toMatch(/^-/)
    return reply.match(/\b\d+-\d+\b/g) ?? []
  }
}

type Change = (other: NamedCache) => void

/** What is done to a cache, one change after the other. */
function changesOf(cache: NamedCache): readonly Change[] {
  const changes: Change[] = []
  const copy = ({ bytes, start, end }: Span) => spanOf(bytes.slice(start, end))
  const ignore = () => {}
  cache.changes = {
    ...{ expire: ignore, delete: ignore, rename: ignore, clear: ignore, claim: ignore },
    configured: ignore,
    put: (key, value, kind, expiryMs) => {
      const [name, content] = [copy(key), copy(value)]
      changes.push(({ engine }) => copyInto(engine, name, content, kind, expiryMs))
    },
    putItem: (key, item, value) => {
      const [name, place, content] = [copy(key), copy(item), copy(value)]
      changes.push(({ engine }) => copyItemInto(engine, name, place, content))
    },
    deleteItem: (key, item) => {
      const [name, place] = [copy(key), copy(item)]
      changes.push(({ engine }) => deleteItemFrom(engine, name, place))
    },
  }
  return changes
}

test('whichever change is the last one that another process has, no entry of a group is lost', () => {
  const seed = SEED
  const random = seededRandom(seed)
  const first = new Half()
  const changes = changesOf(first.cache)
  first.ask('xgroup create s g 0 mkstream')
  const begun = changes.length
  /** By how many changes there were when it was acknowledged. */
  const acknowledged = new Map<string, number>()
  for (let at = 1; at <= 40; at++) {
    first.ask(`xadd s ${at} a 1`)
    const [one, other] = random() < 0.5 ? ['a', 'b'] : ['b', 'a']
    const got = first.ask(`xreadgroup group g ${one} count 2 streams s >`)
    const [id] = random() < 0.5 ? got : first.ask(`xautoclaim s g ${other} 0 0 count 1`).slice(1)
    if (id === undefined || random() < 0.3) continue
    acknowledged.set(id, changes.length)
    first.ask(`xack s g ${id}`)
  }
  const second = new Half()
  for (let cut = begun; cut <= changes.length; cut++) {
    second.cache.clear()
    for (const change of changes.slice(0, cut)) change(second.cache)
    const wanted = second
      .ask('xrange s - +')
      .filter((id) => (acknowledged.get(id) ?? changes.length) >= cut)
    const taken = second.ask('xautoclaim s g last 0 0 count 100').slice(1)
    const got = new Set([...taken, ...second.ask('xreadgroup group g last streams s >')])
    const lost = wanted.filter((id) => !got.has(id))
    expect(lost, `seed ${seed}, after ${cut} changes`).toEqual([])
    second.ask(`xack s g 0 ${[...got].join(' ')}`.trimEnd())
    const left = ['a', 'b', 'last'].flatMap((it) =>
      second.ask(`xreadgroup group g ${it} streams s 0`),
    )
    expect(left, `seed ${seed}, after ${cut} changes`).toEqual([])
  }
})
