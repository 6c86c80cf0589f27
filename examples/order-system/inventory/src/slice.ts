import { CallError, type DurableMap, defineMethod, defineSlice } from 'aether/slice'
import * as z from 'zod'

/** Of each item there is as much at first. */
const STOCK = 1_000_000

const PRICES_IN_CENTS = new Map([
  ['book', 1_250],
  ['pen', 180],
])
const OTHER_PRICE_IN_CENTS = 999

const Wanted = z.object({ item: z.string().min(1), count: z.int().min(1) })

let stock: DurableMap<number>

export const slice = defineSlice({
  methods: {
    price: defineMethod(z.string(), (item) => PRICES_IN_CENTS.get(item) ?? OTHER_PRICE_IN_CENTS, {
      idempotent: true,
    }),
    /** Takes items out of the stock. A lost answer may leave too many reserved, and never too few. */
    reserve: defineMethod(Wanted, async ({ item, count }) => {
      for (;;) {
        const known = await stock.get(item)
        const left = (known?.value ?? STOCK) - count
        if (left < 0) throw new CallError('refused-input', `there is not enough of ${item}`)
        // Another instance may have changed it meanwhile.
        const condition =
          known === undefined ? { ifAbsent: true as const } : { ifVersion: known.version }
        if ((await stock.set(item, left, condition)) !== undefined) return { left }
      }
    }),
  },
  start(context) {
    stock = context.map('stock')
  },
})
