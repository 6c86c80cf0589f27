import { useState } from 'preact/hooks'
import type { listAdminMethods } from '../../../api-types/admin.ts'
import type { AdminMethodInfo, AdminSpec } from '../../../slice/index.ts'
import type { Panel, PanelAction } from '../../../slice/service/index.ts'
import { call, callService } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button, type ButtonProps } from '../../components/button.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { REGULARLY } from '../refresh.ts'
import { ActionDialog, type ChosenAction } from './action-dialog.tsx'
import { PanelAnswer } from './panel-answer.tsx'
import { appliesTo } from './panel-values.ts'

/** A panel, with the service name and method descriptions needed to call its methods. */
export type ServicePanel = {
  readonly service: string
  readonly panel: Panel
  readonly methods: readonly AdminMethodInfo[]
}

export async function loadPanels(service: string, signal: AbortSignal): Promise<ServicePanel[]> {
  const options = { params: { name: service }, signal }
  const { methods, panels = [] } = await call<typeof listAdminMethods>(
    'GET',
    '/services/{name}/methods',
    options,
  )
  return panels.map((panel) => ({ service, panel: panel as Panel, methods }))
}

type PanelProps = ServicePanel & {
  /** If set, only this blueprint's data is shown. */
  readonly blueprint?: string
}

export function PanelCard({ service, panel, methods, blueprint }: PanelProps) {
  const { title, description, actions, rowActions } = panel
  const loading = useLoad(
    (signal) => callService<AdminSpec>(service, panel.method, {}, signal),
    [service, panel.method],
    REGULARLY,
  )
  const [chosenAction, setChosenAction] = useState<ChosenAction>()
  const renderButtons = (
    panelActions: readonly PanelAction[],
    kind: ButtonProps['kind'],
    row?: unknown,
  ) =>
    panelActions.map((action) => {
      const method = methods.find(({ name }) => name === action.method)
      if (method === undefined || !appliesTo(action, row, method.input)) return null
      return (
        <Button
          key={action.label}
          kind={kind}
          onClick={() => setChosenAction({ action, method, row })}
        >
          {action.label}
        </Button>
      )
    })
  return (
    <Card
      title={title}
      actions={actions && blueprint === undefined && renderButtons(actions, 'plain')}
    >
      {description && <p class="faint">{description}</p>}
      {chosenAction && (
        <ActionDialog
          {...chosenAction}
          service={service}
          onChange={loading.reload}
          onClose={() => setChosenAction(undefined)}
        />
      )}
      <Loaded from={loading}>
        {(response) => (
          <PanelAnswer
            label={title}
            view={panel}
            answer={response}
            blueprint={blueprint}
            actionsOf={rowActions && ((row) => renderButtons(rowActions, 'quiet', row))}
          />
        )}
      </Loaded>
    </Card>
  )
}
