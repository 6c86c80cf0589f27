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

/** The answer of a read-only method, whose links call that method again with another input. */
export function BrowsedAnswer({ view, load }: BrowsedProps) {
  const [input, setInput] = useState<object>({})
  const loading = useLoad((signal) => load(input, signal), [input], { keepsPrevious: true })
  return (
    <Loaded from={loading}>
      {(answer) => {
        const breadcrumbs = rowsAt(answer, 'breadcrumbs')
        const nextPage = inputAt(answer, 'nextPage')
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
            <PanelAnswer label="Results" view={view} answer={answer} onOpen={setInput} />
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
