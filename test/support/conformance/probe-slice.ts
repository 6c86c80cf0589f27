/**
 * `probe` uses all that a slice gets from its context, and tells of the outcome. `Probe.java` is the same program with nothing but
 * HTTP.
 */
import { setImmediate } from 'node:timers/promises'
import { CallError, defineMethod, defineSlice, type Service, type SliceContext } from 'aether/slice'
import * as z from 'zod'

const any = z.unknown()

/** Too many bytes for a call, though not too many characters. */
const LARGE = '语'.repeat(2_000_000)

/** What the probe calls. */
export const peer = defineSlice({
  methods: {
    echo: defineMethod(any, async (input) => input, { idempotent: true }),
    remaining: defineMethod(any, async (_, call) => call.remainingMs),
    large: defineMethod(any, async () => LARGE),
    slow: defineMethod(any, () => new Promise((resolve) => setTimeout(resolve, 1_000))),
  },
})

let context: SliceContext
let count: (labels: { readonly method: string }) => void
let work: Promise<number>
let other: Service<typeof peer>

export const probe = defineSlice({
  start(given) {
    context = given
    count = given.metrics.counter('probe_calls_total', 'Calls of the probe.', ['method'])
    other = given.service<typeof peer>('peer')
  },
  methods: {
    echo: defineMethod(any, async (input) => {
      count({ method: 'echo' })
      return input
    }),
    nothing: defineMethod(any, async () => undefined),
    refuse: defineMethod(any, async () => {
      throw new CallError('refused-input', 'only 3 are left')
    }),
    fail: defineMethod(any, async () => {
      throw new Error('secret')
    }),
    colour: defineMethod(any, async () => context.configuration['colour']),
    remaining: defineMethod(any, async (_, call) => call.remainingMs),
    callEcho: defineMethod(any, (input) => other.echo(input)),
    callRemaining: defineMethod(any, () => other.remaining(null)),
    callSlow: defineMethod(any, () => kindOf(other.slow(null, { timeoutMs: 100 }))),
    callUnknown: defineMethod(any, () => kindOf(context.service('nobody')['echo']?.(1))),
    callSlowly: defineMethod(any, () => other.slow(null)),
    callLarge: defineMethod(any, () =>
      Promise.all([other.slow(null), other.echo(LARGE), other.large(null)].map(kindOf)),
    ),
    beginWork: defineMethod(any, async () => {
      work = setImmediate().then(() => other.remaining(null, { timeoutMs: Infinity }))
    }),
    workRemaining: defineMethod(any, () => work),
    keepUnder: defineMethod(any, async (input) => {
      const key = `${input}`
      const keys = context.map('keys')
      await keys.set(key, key)
      return (await keys.get(key))?.value
    }),
    keepInOrder: defineMethod(any, (count) => {
      const reads = Array.from({ length: Number(count) }, async (_, number) => {
        void context.map('counts').set('last', number)
        return (await context.map('counts').get('last'))?.value
      })
      return Promise.all(reads)
    }),
    keep: defineMethod(any, async (input) => {
      const notes = context.map('notes')
      const version = await notes.set('a/last', input)
      const found = await notes.get('a/last')
      return found?.version === version ? found?.value : 'another version'
    }),
    keepOnce: defineMethod(any, async (input) => {
      const notes = context.map('notes')
      return (await notes.set('a/first', input, { ifAbsent: true })) !== undefined
    }),
    compete: defineMethod(any, async (input) => {
      const notes = context.map('notes')
      const ifVersion = (await notes.set('b', input)) ?? ''
      const written = [
        await notes.set('b', 1, { ifVersion }),
        await notes.set('b', 2, { ifVersion }),
      ]
      return written.map((version) => version !== undefined)
    }),
    keys: defineMethod(any, async () => {
      const keys: string[] = []
      for await (const { key } of context.map('notes').list('a/')) keys.push(key)
      return keys
    }),
    forget: defineMethod(any, async () => {
      const notes = context.map('notes')
      await notes.delete('a/first')
      return (await notes.get('a/first')) === undefined
    }),
  },
})

async function kindOf(calling: Promise<unknown> | undefined): Promise<string> {
  try {
    await calling
    return 'none'
  } catch (cause) {
    return cause instanceof CallError ? cause.kind : `${cause}`
  }
}
