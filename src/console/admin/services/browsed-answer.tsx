import { useState } from 'preact/hooks'
import type { PanelView } from '../../../slice/service/index.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { PanelAnswer } from './panel-answer.tsx'
import { inputAt, rowsAt, textOf, valueAt } from './panel-values.ts'

type BrowsedProps = {
  readonly view: PanelView
  readonly load: (input: object, signal: AbortSignal) => Promise<unknown>
}

/**
 * Shows the response of a read-only admin method. Its links and breadcrumbs call the method again
 * with a different input.
 */
export function BrowsedAnswer({ view, load }: BrowsedProps) {
  const [input, setInput] = useState<object>({})
  const loading = useLoad((signal) => load(input, signal), [input], { keepsPrevious: true })
  return (
    <Loaded from={loading}>
      {(response) => {
        const breadcrumbs = rowsAt(response, 'breadcrumbs')
        const nextPage = inputAt(response, 'nextPage')
        return (
          <>
            {breadcrumbs.length > 0 && (
              <nav class="crumbs" aria-label="Folders">
                {breadcrumbs.map((crumb, index) => (
                  <span key={index}>
                    <Button kind="link" onClick={() => setInput(inputAt(crumb, 'opens') ?? {})}>
                      {textOf(valueAt(crumb, 'label'))}
                    </Button>
                  </span>
                ))}
              </nav>
            )}
            <PanelAnswer label="Results" view={view} answer={response} onOpen={setInput} />
            {nextPage && (
              <div class="table-foot">
                <Button isBusy={loading.isPending} onClick={() => setInput(nextPage)}>
                  Next page
                </Button>
              </div>
            )}
          </>
        )
      }}
    </Loaded>
  )
}
