import type { MapSpace, Versioned } from './port.ts'

/** Runs a function that only peeks. See `MapSpace.withoutBlocking`, which only local spaces have. */
export function withoutBlocking<T>(space: MapSpace, read: () => T): T | Promise<T> {
  return space.withoutBlocking === undefined ? read() : space.withoutBlocking(read)
}

/** Returns the result of `MapSpace.peek`, without blocking the process on the disk. */
export function readLocal(
  space: MapSpace,
  partitionKey: string,
  sortKey: string,
): Versioned | undefined | Promise<Versioned | undefined> {
  return withoutBlocking(space, () => space.peek(partitionKey, sortKey))
}
