import { type ComponentChildren, Fragment } from 'preact'
import { useState } from 'preact/hooks'
import type { Preview } from '../../../base/confirm-plan.ts'
import { confirmPlan } from '../../api/confirm-plan.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton, type DialogButtonProps } from '../../components/dialog.tsx'
import { Loaded } from '../../components/feedback.tsx'
import type { FormValues } from '../../components/form.tsx'

type PlanProps<Shown> = Omit<DialogButtonProps, 'onSubmit' | 'children'> & {
  readonly preview: () => Promise<Shown>
  readonly onConfirm: (plan: string | undefined, values: FormValues) => Promise<unknown>
  readonly children: (shown: Shown) => ComponentChildren
}

/** Renders a button whose dialog loads the preview of a destructive action, and confirms it. */
export function PlanButton<Shown extends Preview>(props: PlanProps<Shown>) {
  const { preview, onConfirm, children, ...button } = props
  const [openings, setOpenings] = useState(0)
  const loading = useLoad(async () => (openings > 0 ? preview() : undefined), [openings])
  const { value, reload: refresh } = loading
  const confirm = (values: FormValues) =>
    confirmPlan(value ?? {}, { act: (plan) => onConfirm(plan, values), refresh })
  const onOpen = () => setOpenings(openings + 1)
  return (
    <DialogButton isDangerous {...button} isDisabled={!value} onOpen={onOpen} onSubmit={confirm}>
      <Loaded from={loading}>
        {(shown) => shown && <Fragment key={shown.plan}>{children(shown)}</Fragment>}
      </Loaded>
    </DialogButton>
  )
}
