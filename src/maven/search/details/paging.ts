import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'

export type Paging = { readonly after?: string | undefined; readonly limit: number }

/** Returns one page of a list that is rebuilt for each request. The cursor `next` is an offset. */
export function pageOf<T>(
  all: readonly T[],
  { after = '0', limit }: Paging,
): Result<{ items: T[]; total: number; next: string | undefined }, Refusal> {
  if (!/^\d{1,9}$/.test(after)) return err(INVALID_CURSOR)
  const end = Number(after) + limit
  const next = end < all.length ? String(end) : undefined
  return ok({ items: all.slice(Number(after), end), total: all.length, next })
}

export const INVALID_CURSOR = refusal(
  'invalid',
  "'after' must be the 'next' value of the previous page.",
)
