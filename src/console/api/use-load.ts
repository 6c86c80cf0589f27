import { useEffect, useState } from 'preact/hooks'
import { type Problem, problemOf } from './api-error.ts'

export type Loading<T> = {
  /** Undefined until the first answer. It stays while a refresh is under way or fails. */
  readonly value: T | undefined
  readonly problem: Problem | undefined
  /** Whether `value` belongs to earlier keys, or is missing. */
  readonly isPending: boolean
  readonly reload: () => void
}

export type LoadOptions = {
  /** Polls while the tab is visible. */
  readonly refreshMs?: number
  /** Shows the value of the previous keys until the next has come, as a search does. */
  readonly keepsPrevious?: boolean
}

type Outcome<T> = {
  readonly key: string
  readonly value?: T | undefined
  readonly problem?: Problem
}

/** Loads when the component appears, and whenever `keys` change, which are JSON values. */
export function useLoad<T>(
  load: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { refreshMs, keepsPrevious = false }: LoadOptions = {},
): Loading<T> {
  const key = JSON.stringify(keys)
  const [outcome, setOutcome] = useState<Outcome<T>>()
  const [reloads, setReloads] = useState(0)

  useEffect(() => {
    const loading = new AbortController()
    const { signal } = loading
    let timer: number | undefined
    const pollLater = () => {
      if (refreshMs === undefined || signal.aborted) return
      timer = window.setTimeout(() => (document.hidden ? pollLater() : run()), refreshMs)
    }
    const succeed = (value: T) => signal.aborted || setOutcome({ key, value })
    const fail = (cause: unknown) =>
      signal.aborted ||
      setOutcome((last) => ({
        key,
        value: last?.key === key ? last.value : undefined,
        problem: problemOf(cause),
      }))
    const run = () => void load(signal).then(succeed, fail).then(pollLater)
    run()
    return () => {
      loading.abort()
      clearTimeout(timer)
    }
  }, [key, reloads, refreshMs])

  const isCurrent = outcome?.key === key
  return {
    value: isCurrent || keepsPrevious ? outcome?.value : undefined,
    problem: isCurrent ? outcome.problem : undefined,
    isPending: !isCurrent,
    reload: () => setReloads((count) => count + 1),
  }
}
