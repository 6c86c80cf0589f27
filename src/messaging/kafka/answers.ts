/** Async mapping for Kafka requests, most of which are lists that need a response for each item. */

/** Starts `handle` for all items in order, and then waits for the results. */
export function mapConcurrently<Item, Output>(
  items: readonly Item[],
  handle: (item: Item) => Promise<Output>,
): Promise<Output[]> {
  return Promise.all(items.map(handle))
}

/** Runs `handle` for one item at a time. Use it when each call reads or writes the map. */
export async function mapSequentially<Item, Output>(
  items: readonly Item[],
  handle: (item: Item) => Promise<Output>,
): Promise<Output[]> {
  const results: Output[] = []
  for (const item of items) results.push(await handle(item))
  return results
}
