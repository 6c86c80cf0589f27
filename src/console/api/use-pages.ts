import { useState } from 'preact/hooks'
import { type Action, useAction } from './use-action.ts'
import { type Loading, useLoad } from './use-load.ts'

export type Pages<Answer> = Loading<readonly [Answer, ...Answer[]]> & {
  /** Loads the next page; undefined after the last. */
  readonly more: Action<[]> | undefined
}

/** Loads a list page by page: `next` of one answer is `after` of the next request. */
export function usePages<Answer extends { readonly next?: string | undefined }>(
  load: (after: string | undefined, signal?: AbortSignal) => Promise<Answer>,
  keys: readonly unknown[],
): Pages<Answer> {
  const loading = useLoad((signal) => load(undefined, signal), keys)
  const first = loading.value
  const [further, setFurther] = useState<{ of: Answer | undefined; pages: readonly Answer[] }>()
  const rest = further !== undefined && further.of === first ? further.pages : []
  const next = (rest.at(-1) ?? first)?.next
  const more = useAction(async () => setFurther({ of: first, pages: [...rest, await load(next)] }))
  return {
    ...loading,
    value: first === undefined ? undefined : [first, ...rest],
    more: next === undefined ? undefined : more,
  }
}
