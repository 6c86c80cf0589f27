import type { Claim } from './claims.ts'
import type { Kind, Span } from './engine.ts'

/** Hears of every change of a cache, in order, and before anybody else can see it. */
export type Changes = {
  put(key: Span, value: Span, kind: Kind, expiryMs: number): void
  expire(key: Span, expiryMs: number): void
  delete(key: Span): void
  rename(key: Span, next: Span): void
  putItem(key: Span, item: Span, value: Span): void
  deleteItem(key: Span, item: Span): void
  clear(): void
  claim(claim: Claim): void
  /** The cache's settings have changed. */
  configured(): void
}
