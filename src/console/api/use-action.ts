import { useState } from 'preact/hooks'
import { type Problem, problemOf } from './api-error.ts'

export type Action<Args extends readonly unknown[]> = {
  /** Runs the action. Never rejects: a failure is stored in `problem`. */
  readonly run: (...args: Args) => Promise<void>
  readonly isBusy: boolean
  readonly problem: Problem | undefined
}

/** Tracks the busy and error state of a user action. Calls are ignored while it is running. */
export function useAction<Args extends readonly unknown[]>(
  perform: (...args: Args) => unknown,
): Action<Args> {
  const [isBusy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  const run = async (...args: Args) => {
    if (isBusy) return
    setBusy(true)
    setProblem(undefined)
    try {
      await perform(...args)
    } catch (cause) {
      setProblem(problemOf(cause))
    } finally {
      setBusy(false)
    }
  }
  return { run, isBusy, problem }
}
