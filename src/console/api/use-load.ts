import { useEffect, useState } from 'preact/hooks'
import { type Problem, problemOf } from './api-error.ts'

export type Loading<T> = {
  /**
   * The loaded value, or undefined before the first response. It is kept during a refresh and after
   * a failed refresh.
   */
  readonly value: T | undefined
  readonly problem: Problem | undefined
  /** Whether the first load for the current keys is still in progress. */
  readonly isPending: boolean
  readonly reload: () => void
}

export type LoadOptions = {
  /** Polling interval. Polling pauses while the browser tab is hidden. */
  readonly refreshMs?: number
  /**
   * Whether to keep the value for the previous keys until the new value arrives, as in a search.
   */
  readonly keepsPrevious?: boolean
}

type LoadOutcome<T> = {
  readonly key: string
  readonly value?: T | undefined
  readonly problem?: Problem
}

/** Calls `load` on mount and whenever `keys` change. The keys are compared as JSON. */
export function useLoad<T>(
  load: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { refreshMs, keepsPrevious = false }: LoadOptions = {},
): Loading<T> {
  const key = JSON.stringify(keys)
  const [outcome, setOutcome] = useState<LoadOutcome<T>>()
  const [reloadCount, setReloadCount] = useState(0)

  useEffect(() => {
    const controller = new AbortController()
    const { signal } = controller
    let timer: number | undefined
    const pollLater = () => {
      if (refreshMs === undefined || signal.aborted) return
      timer = window.setTimeout(() => {
        if (document.hidden) pollLater()
        else run()
      }, refreshMs)
    }
    const succeed = (value: T) => {
      if (!signal.aborted) setOutcome({ key, value })
    }
    const fail = (cause: unknown) => {
      if (signal.aborted) return
      setOutcome((last) => ({
        key,
        value: last?.key === key ? last.value : undefined,
        problem: problemOf(cause),
      }))
    }
    const run = () => void load(signal).then(succeed, fail).then(pollLater)
    run()
    return () => {
      controller.abort()
      clearTimeout(timer)
    }
  }, [key, reloadCount, refreshMs])

  const isCurrent = outcome?.key === key
  return {
    value: isCurrent || keepsPrevious ? outcome?.value : undefined,
    problem: isCurrent ? outcome.problem : undefined,
    isPending: !isCurrent,
    reload: () => setReloadCount((count) => count + 1),
  }
}
