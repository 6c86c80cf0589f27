/** Pagination of map scans. */
import type { Page, ScanOptions } from './port.ts'
import { ok, type Result } from './result.ts'

type Entries = Page['entries']

/** A `MapSpace`, or a wrapper with its own error type. */
type Scannable<E> = {
  scan(partitionKey: string, prefix: string, options: ScanOptions): Promise<Result<Page, E>>
}

/**
 * Yields the entries whose sort key begins with `prefix`, page by page. An error is yielded last.
 */
export async function* scanPages<E>(
  space: Scannable<E>,
  partitionKey: string,
  prefix = '',
  options: ScanOptions = {},
): AsyncGenerator<Result<Entries, E>, void, void> {
  let page = await space.scan(partitionKey, prefix, options)
  while (page.ok) {
    const { entries, next } = page.value
    yield ok(entries)
    if (next === undefined) return
    page = await space.scan(partitionKey, prefix, { ...options, after: next })
  }
  yield page
}

/**
 * Returns all pages of `scanPages` as one list. Use it only for entries that are known to fit in
 * memory.
 */
export async function scanAll<E>(
  ...scan: Parameters<typeof scanPages<E>>
): Promise<Result<Entries, E>> {
  const entries: Entries[number][] = []
  for await (const page of scanPages(...scan)) {
    if (!page.ok) return page
    entries.push(...page.value)
  }
  return ok(entries)
}
