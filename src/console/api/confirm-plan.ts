import { OUTDATED_PLAN, type Preview } from '../../base/confirm-plan.ts'
import { ApiError, problemOf } from './api-error.ts'

type Confirmation<Outcome> = {
  readonly preview: () => Promise<Preview>
  readonly act: (plan: string | undefined) => Promise<Outcome>
  /** Shows the current plan in place of an outdated one. */
  readonly refresh: () => unknown
}

/** Runs an action with the plan of the preview that the user has seen. */
export async function confirmPlan<Outcome>(
  shown: Preview,
  { preview, act, refresh }: Confirmation<Outcome>,
): Promise<Outcome> {
  try {
    if (await isOutdated(shown, preview)) {
      throw new ApiError({ ...OUTDATED_PLAN, status: 409, title: 'Conflict' })
    }
    return await act(shown.plan)
  } catch (cause) {
    if (problemOf(cause).kind === OUTDATED_PLAN.kind) await refresh()
    throw cause
  }
}

/**
 * Reports whether a confirmed preview must not be acted on. A server of 0.11.0 returns no plan and
 * can check none, so the client repeats the preview and compares the two.
 */
async function isOutdated(shown: Preview, preview: () => Promise<unknown>) {
  const textOf = (value: unknown) =>
    JSON.stringify(value, (key, field) => (key === 'appliedMs' ? undefined : field))
  return shown.plan === undefined && textOf(await preview()) !== textOf(shown)
}
