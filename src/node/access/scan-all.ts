import type { MapSpace, Page, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'

/** All entries of a partition key, read page by page. It ends after the first failure. */
export async function* scanAll(
  space: MapSpace,
  partitionKey: string,
): AsyncGenerator<Result<Page['entries'][number], Unavailable>, void, void> {
  let after: string | undefined
  do {
    const page = await space.scan(partitionKey, '', after === undefined ? {} : { after })
    if (!page.ok) return yield page
    for (const entry of page.value.entries) yield ok(entry)
    after = page.value.next
  } while (after !== undefined)
}
