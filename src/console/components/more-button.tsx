import type { Action } from '../api/use-action.ts'
import { Button } from './button.tsx'
import { ProblemNotice } from './feedback.tsx'

/** Renders the "Show more" button of a `usePages` list, or nothing after the last page. */
export function MoreButton({ more }: { readonly more: Action<[]> | undefined }) {
  if (more === undefined) return null
  return (
    <div class="row">
      <Button onClick={more.run} isBusy={more.isBusy}>
        Show more
      </Button>
      <ProblemNotice problem={more.problem} />
    </div>
  )
}
