import { useState } from 'preact/hooks'
import { type Action, useAction } from './use-action.ts'
import { type Loading, useLoad } from './use-load.ts'

export type Pages<Page> = Loading<readonly [Page, ...Page[]]> & {
  /** Action that loads the next page. Undefined after the last page. */
  readonly more: Action<[]> | undefined
}

/** Loads a paginated list. Each response's `next` cursor is the following request's `after`. */
export function usePages<Page extends { readonly next?: string | undefined }>(
  load: (after: string | undefined, signal?: AbortSignal) => Promise<Page>,
  keys: readonly unknown[],
): Pages<Page> {
  const loading = useLoad((signal) => load(undefined, signal), keys)
  const first = loading.value
  // Later pages are tied to the first page that they follow, so a reload discards them.
  const [later, setLater] = useState<{ first: Page | undefined; pages: readonly Page[] }>()
  const laterPages = later !== undefined && later.first === first ? later.pages : []
  const lastPage = laterPages.at(-1) ?? first
  const next = lastPage?.next
  const more = useAction(async () => {
    const page = await load(next)
    setLater({ first, pages: [...laterPages, page] })
  })
  return {
    ...loading,
    value: first === undefined ? undefined : [first, ...laterPages],
    more: next === undefined ? undefined : more,
  }
}
