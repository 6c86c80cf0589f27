import { useState } from 'preact/hooks'
import { type Problem, problemOf } from './api-error.ts'

export type Action<Args extends readonly unknown[]> = {
  /** Never rejects: a failure becomes `problem`. */
  readonly run: (...args: Args) => Promise<void>
  readonly isBusy: boolean
  readonly problem: Problem | undefined
}

/** The state of something that the user sets off. It does not run twice at a time. */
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
