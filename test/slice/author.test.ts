import { type CallError, defineMethod, defineSlice, type Service } from 'aether/slice'
import { startSlices } from 'aether/slice/test'
import { expect, expectTypeOf, it } from 'vitest'
import * as z from 'zod'

/** As an author writes it. */
const inventory = defineSlice({
  methods: {
    reserve: defineMethod(
      z.object({ item: z.string(), count: z.number().default(1) }),
      async ({ item, count }) => ({ item, left: 10 - count, until: new Date(0) }),
    ),
  },
})

let stock: Service<typeof inventory>
let colour: unknown
const orders = defineSlice({
  methods: {
    placeOrder: defineMethod(z.object({ item: z.string() }), async ({ item }, call) => {
      const { left, until } = await stock.reserve({ item })
      return { item, left, until, remainingMs: call.remainingMs }
    }),
  },
  start(context) {
    colour = context.configuration['colour']
    stock = context.service<typeof inventory>('inventory')
  },
})

it('lets slices call each other in a unit test, typed and as JSON', async () => {
  const slices = { inventory, 'place-order': orders }
  const started = await startSlices(slices, {
    configuration: { 'place-order': { colour: 'blue' } },
  })
  expect(colour).toBe('blue')
  const placed = await started.service('place-order').placeOrder({ item: 'book' })
  expectTypeOf(placed.until).toEqualTypeOf<string>()
  expect(placed).toMatchObject({ item: 'book', left: 9, until: '1970-01-01T00:00:00.000Z' })
  await started.stop()
})

it("gives a route's only parameter to a method that takes a string", async () => {
  const methods = { getOrder: defineMethod(z.string().min(2), (id) => `order ${id}`) }
  const started = await startSlices({ orders: defineSlice({ methods }) })
  const { getOrder } = started.service('orders')
  expect(await getOrder({ orderId: '17' })).toBe('order 17')
  for (const input of [{ orderId: '7' }, { a: '17', b: '18' }, ['17']]) {
    await expect(getOrder(input)).rejects.toMatchObject({ kind: 'refused-input' })
  }
  await started.stop()
})

it('refuses input that the schema does not allow, and names what is wrong', async () => {
  const started = await startSlices({ inventory })
  // @ts-expect-error the item is missing
  const refused = started.service('inventory').reserve({ count: 1 })
  await expect(refused).rejects.toMatchObject({
    kind: 'refused-input',
    message: expect.stringMatching(/^inventory.reserve: item: /),
  } satisfies Partial<CallError>)
})

it('takes functions in the place of a slice', async () => {
  const started = await startSlices({
    inventory: { reserve: async () => ({ left: 0 }) },
    'place-order': orders,
  })
  expect(await started.service('place-order').placeOrder({ item: 'x' })).toMatchObject({ left: 0 })
})
