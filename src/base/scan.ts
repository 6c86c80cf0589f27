/** Paging through a scan of the map. */
import type { Page, ScanOptions } from './port.ts'
import { ok, type Result } from './result.ts'

type Entries = Page['entries']

/** A `MapSpace`, or a wrapper with refusals of its own. */
type Scanned<E> = {
  scan(partitionKey: string, prefix: string, options: ScanOptions): Promise<Result<Page, E>>
}

/**
 * The entries whose sort key begins with `prefix`, a page at a time. A failure is the last page.
 */
export async function* scanPages<E>(
  space: Scanned<E>,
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

/** All pages of `scanPages` together, for entries that are known to fit into memory. */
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
