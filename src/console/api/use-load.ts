import { useEffect, useState } from 'preact/hooks'
import { NO_RESPONSE, type Problem, problemOf } from './api-error.ts'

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
  /** Whether polling slows down if a load takes long, so that it keeps the node mostly idle. */
  readonly isCostly?: boolean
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

/** Time after which a refresh counts as failed. A frozen or cut-off node never rejects a request. */
const SILENCE_MS_MAX = 10_000

const SILENCE = { ...NO_RESPONSE, detail: 'The node has stopped responding, or is very slow.' }

/** Least pause after a costly load, as a multiple of its duration. */
const REST_FACTOR = 20

/** Calls `load` on mount and whenever `keys` change. The keys are compared as JSON. */
export function useLoad<T>(
  load: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { refreshMs, isCostly, keepsPrevious = false }: LoadOptions = {},
): Loading<T> {
  const key = JSON.stringify(keys)
  const [outcome, setOutcome] = useState<LoadOutcome<T>>()
  const [reloadCount, setReloadCount] = useState(0)

  useEffect(() => {
    const controller = new AbortController()
    const { signal } = controller
    let timer: number | undefined
    const pollLater = (restMs = 0) => {
      clearTimeout(timer)
      if (refreshMs === undefined || signal.aborted) return
      timer = window.setTimeout(poll, Math.max(refreshMs, restMs))
    }
    const poll = () => {
      if (document.hidden) return pollLater()
      if (!isCostly) timer = window.setTimeout(() => fail(SILENCE), SILENCE_MS_MAX)
      void run()
    }
    const succeed = (value: T) => {
      if (!signal.aborted) setOutcome({ key, value })
    }
    const fail = (problem: Problem) => {
      if (signal.aborted) return
      setOutcome((last) => ({
        key,
        value: last?.key === key ? last.value : undefined,
        problem,
      }))
    }
    const run = async () => {
      const startMs = performance.now()
      await load(signal).then(succeed, (cause) => fail(problemOf(cause)))
      pollLater(isCostly ? REST_FACTOR * (performance.now() - startMs) : 0)
    }
    void run()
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
