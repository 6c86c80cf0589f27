import { OUTDATED_PLAN, type Preview } from '../../base/confirm-plan.ts'
import { problemOf } from './api-error.ts'

type Confirmation<Outcome> = {
  readonly act: (plan: string | undefined) => Promise<Outcome>
  /** Shows the current plan in place of an outdated one. */
  readonly refresh: () => unknown
}

/** Runs an action with the plan of the preview that the user has seen. */
export async function confirmPlan<Outcome>(
  shown: Preview,
  { act, refresh }: Confirmation<Outcome>,
): Promise<Outcome> {
  try {
    return await act(shown.plan)
  } catch (cause) {
    if (problemOf(cause).kind === OUTDATED_PLAN.kind) await refresh()
    throw cause
  }
}
