/** A service that counts in the map and the control state, and keeps a blob. */
import { setTimeout as sleep } from 'node:timers/promises'
import { defineAdminMethod, type SliceContext } from 'aether/slice'

let context: SliceContext
let counting: Promise<void>
let isCounting = false
let count = 0
const watched: number[] = []

const METHODS = {
  async begin() {
    async function* source() {
      for (let piece = 0; piece < 5; piece++) yield new Uint8Array(1_000_000).fill(piece)
    }
    const { digest } = await retried(() => context.blobs.put(source()))
    await write((options) => context.control.write([put('blob', digest)], options))
    void watch(context.control.watch('count'))
    isCounting = true
    counting = countOn()
    return { pid: process.pid }
  },

  progress: () => ({ count }),

  async end() {
    isCounting = false
    await counting
    while (watched.at(-1) !== count) await sleep(10)
    context.reportLoad([{ blueprint: 'books', name: 'entries', value: count }])
    return { pid: process.pid, count, watched }
  },

  async check() {
    const { control, blobs, map } = context
    let entries = 0
    for (let after = ''; after !== undefined;) {
      const page = await retried(() => map.space('entries').scan('all', '', { after }))
      entries += page.entries.length
      after = page.next
    }
    const digest = (await retried(() => control.get('blob'))).value
    const reader = await retried(() => blobs.get(digest))
    let blobBytes = 0
    const next = () => retried(() => reader.next())
    for (let piece = await next(); piece; piece = await next()) blobBytes += piece.length
    reader.close()
    return { entries, count: Number((await retried(() => control.get('count'))).value), blobBytes }
  },
}

export const slice = {
  admin: Object.entries(METHODS).map(([name, run]) =>
    defineAdminMethod({ name, description: name }, run),
  ),
  start(given: SliceContext) {
    context = given
  },
}

/** A write that took effect twice would conflict with itself, or be watched twice. */
async function countOn() {
  const space = context.map.space('entries')
  while (isCounting) {
    const next = `${count + 1}`
    const entry = { kind: 'put', sortKey: next, value: Buffer.from(next), condition: 'absent' }
    await write((options) => space.write('all', [entry], options))
    await write((options) => context.control.write([put('count', next)], options))
    count++
    await sleep(10)
  }
}

async function watch(changes) {
  for await (const { value } of changes) watched.push(Number(value))
}

function put(key, value) {
  return { kind: 'put', key, value }
}

function write(attempt) {
  const requestId = context.newRequestId()
  return retried(() => attempt({ requestId }))
}

async function retried(attempt) {
  for (;;) {
    const result = await attempt()
    if (result.ok) return result.value
    const { kind } = result.error
    if (kind !== 'unavailable' && kind !== 'outcome-unknown') throw new Error(kind)
    await sleep(50)
  }
}
