import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { AppliedRevision, SliceChange } from '../../../api-types/blueprints.ts'
import { problemOf } from '../../api/api-error.ts'
import { queryOf, request } from '../../api/client.ts'
import { confirmPlan } from '../../api/confirm-plan.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Badge, Loaded, Notice, type Tone } from '../../components/feedback.tsx'
import { Checkbox, Field, Form, type FormValues, TextArea } from '../../components/form.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'

const EXAMPLE = `[blueprint]
name = "shop"
requires = ["http-routing"]

[slices."com.acme:shop:1.0"]
instances = 2

[routing]
"/shop/*" = "shop"
`

type ApplyProps = {
  readonly text: string
  /** Loads the editor's initial text. Defaults to an example blueprint. */
  readonly loadText?: (signal: AbortSignal) => Promise<string>
  /** The latest revision, if the application exists. Only then can there be a canary. */
  readonly revision?: number
  readonly onApplied?: () => void
}

/** Button that opens a blueprint editor. A dry run shows the changes before they are applied. */
export function ApplyButton(props: ApplyProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button kind="primary" onClick={() => setOpen(true)}>
        {props.text}
      </Button>
      {isOpen && <ApplyDialog {...props} onClose={() => setOpen(false)} />}
    </>
  )
}

function ApplyDialog(props: ApplyProps & { readonly onClose: () => void }) {
  const { loadText = async () => EXAMPLE, revision: latest, onApplied, onClose } = props
  const initial = useLoad(loadText, [])
  const [checked, setChecked] = useState<{
    readonly input: string
    readonly plan: AppliedRevision
  }>()
  const [opened] = useState(latest)
  const [hasLeftovers, setLeftovers] = useState(false)
  const [, navigate] = useLocation()
  const submit = async ({ exact, optional, isChecked }: FormValues) => {
    const text = exact('blueprint')
    const options = { canary: optional('canary'), inherit: isChecked('inherit') || undefined }
    // Compare with the checked input, because the user may have typed during the dry run.
    const input = JSON.stringify([options, text])
    const preview = () =>
      apply(text, { ...options, 'dry-run': true }).catch((cause) => {
        if (problemOf(cause).kind === 'exists') setLeftovers(true)
        throw cause
      })
    const refresh = async () => setChecked({ input, plan: await preview() })
    if (checked?.input !== input) return refresh()
    const act = (plan: string | undefined) => apply(text, { ...options, plan })
    const { name, revision } = await confirmPlan(checked.plan, { act, refresh })
    toast(`Applied revision ${revision} of ${name}.`)
    onClose()
    onApplied?.()
    navigate(href`/applications/${name}`)
  }
  const isRemoving = checked?.plan.changes?.some(({ kind }) => kind === 'removed')
  return (
    <Dialog title="Apply a blueprint" isWide onClose={onClose}>
      <Loaded from={initial}>
        {(text) => (
          <div onInput={() => setChecked(undefined)}>
            <Form
              submit={checked ? 'Apply' : 'Check'}
              isDangerous={isRemoving}
              onSubmit={submit}
              onCancel={onClose}
            >
              <TextArea name="blueprint" label="Blueprint" rows={13} required defaultValue={text} />
              {latest !== undefined && (
                <Field
                  name="canary"
                  label="Canary"
                  type="number"
                  min={1}
                  max={100}
                  hint="The percentage of requests to send to the new version. Leave empty to replace the current version."
                />
              )}
              {hasLeftovers && <Checkbox name="inherit" label="Inherit what is left" />}
              {latest !== opened && (
                <Notice tone="warning">
                  The application has changed since you opened this editor. Applying this text
                  undoes revision {latest}.
                </Notice>
              )}
              {checked && <Plan plan={checked.plan} />}
            </Form>
          </div>
        )}
      </Loaded>
    </Dialog>
  )
}

async function apply(body: string, query: Parameters<typeof queryOf>[0]): Promise<AppliedRevision> {
  const path = `/api/v1/blueprints${queryOf(query)}`
  const headers = { 'Content-Type': 'application/toml' }
  return (await request(path, { method: 'POST', headers, body })).json()
}

function Plan({ plan: { name, changes = [], notes = [] } }: { readonly plan: AppliedRevision }) {
  const box = useRef<HTMLDivElement>(null)
  // In a small window, the plan pushes the Apply button out of view, so scroll to the button.
  useLayoutEffect(() => box.current?.closest('form')?.scrollIntoView({ block: 'end' }), [])
  return (
    <div ref={box} class="stack tight">
      <Notice tone="good">
        <strong>{name}</strong> can be applied.
      </Notice>
      {notes.map((note) => (
        <Notice key={note} tone="warning">
          {note}
        </Notice>
      ))}
      <Table label="Changes" columns={COLUMNS} rows={changes} keyOf={({ slice }) => slice} />
    </div>
  )
}

const TONES: Readonly<Record<SliceChange['kind'], Tone>> = {
  new: 'good',
  replaced: 'info',
  scaled: 'info',
  unchanged: 'neutral',
  removed: 'bad',
}

const COLUMNS: readonly Column<SliceChange>[] = [
  { title: 'Slice', cell: ({ slice }) => slice },
  { title: 'Change', cell: ({ kind }) => <Badge tone={TONES[kind]}>{kind}</Badge> },
  {
    title: 'Artifact',
    cell: ({ from, to }) => (
      <span class="breakable">{[...new Set([from, to])].filter(Boolean).join(' → ')}</span>
    ),
  },
  { title: 'Instances', kind: 'number', cell: ({ instances }) => instances },
]
