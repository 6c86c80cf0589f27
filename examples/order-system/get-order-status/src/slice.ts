import { defineSlice, HttpError, route } from 'aether/slice'

/** As `place-order` writes it. */
type StoredOrder = {
  readonly item: string
  readonly count: number
  readonly cents: number
  readonly status: 'placed'
}

export const slice = defineSlice({
  async start(context) {
    // All slices of a blueprint share its maps.
    const orders = context.map<StoredOrder>('orders')
    await context.http.register(
      route.get('/api/orders/{orderId}', async ({ params: { orderId } }) => {
        const order = await orders.get(orderId)
        if (order === undefined) throw new HttpError(404, `there is no order ${orderId}`)
        return { orderId, ...order.value }
      }),
    )
  },
})
