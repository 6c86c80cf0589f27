import { defineSlice, route } from 'aether/slice'

const PRODUCTS = [
  { name: 'Anvil', cents: 12_900 },
  { name: 'Rocket skates', cents: 34_950 },
]

export const slice = defineSlice({
  async start(context) {
    await context.http.register(route.get('/shop/products', () => PRODUCTS))
  },
})
