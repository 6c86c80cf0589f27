import type { Claim } from './claims.ts'
import type { Kind, Span } from './engine.ts'

/** Receives every change to a cache, in order, before the change is visible to anyone else. */
export type Changes = {
  put(key: Span, value: Span, kind: Kind, expiryMs: number): void
  expire(key: Span, expiryMs: number): void
  delete(key: Span): void
  rename(key: Span, newKey: Span): void
  putItem(key: Span, item: Span, value: Span): void
  deleteItem(key: Span, item: Span): void
  clear(): void
  claim(claim: Claim): void
  /** Called after the cache's settings have changed. */
  configured(): void
}
