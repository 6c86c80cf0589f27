import type { ReleaseOutcome } from '../../../api-types/lifecycle.ts'
import { useAction } from '../../api/use-action.ts'
import { Button } from '../../components/button.tsx'
import { Notice, ProblemNotice } from '../../components/feedback.tsx'

/** The modules of a release that an action has left in `state`, and how to repeat it for them. */
export type LeftModules = Pick<ReleaseOutcome, 'otherModules'> & {
  readonly state: string
  readonly verb: string
  readonly include: (root: string) => Promise<unknown>
}

export function OtherModules({ otherModules, state, verb, include }: LeftModules) {
  const action = useAction(include)
  if (otherModules === undefined) return null
  return (
    <>
      <Notice tone="warning">
        <p class="anywhere">
          Other modules of this release are {state}: {otherModules.artifacts.join(', ')}
        </p>
        <Button isBusy={action.isBusy} onClick={() => action.run(otherModules.root)}>
          {verb} the whole release
        </Button>
      </Notice>
      <ProblemNotice problem={action.problem} />
    </>
  )
}
