import type { Token } from '../../../api-types/tokens.ts'
import { DAY_MS, HOUR_MS } from '../../../base/duration.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Select } from '../../components/form.tsx'
import { TokenUse } from './token-use.tsx'

type Props = {
  readonly token: Token
  /** `overlapMs` is 0 if the old secret is to stop working at once. */
  readonly onConfirm: (overlapMs: number) => Promise<unknown>
}

const OVERLAPS = [
  { value: '0', label: 'Immediately' },
  { value: `${HOUR_MS}`, label: 'In an hour' },
  { value: `${DAY_MS}`, label: 'In a day' },
  { value: `${7 * DAY_MS}`, label: 'In 7 days' },
]

/** Renders a button that prompts for confirmation before a token's secret is replaced. */
export function RotateButton({ token: { name, expiresMs, lastUsedMs }, onConfirm }: Props) {
  const label = `Rotate token ${name}`
  return (
    <DialogButton
      text="Rotate"
      kind="quiet"
      label={label}
      title={`${label}?`}
      submit="Rotate"
      onSubmit={(values) => onConfirm(Number(values.text('overlapMs')))}
    >
      <p>
        The token gets a new secret, and keeps its name and permissions.{' '}
        {expiresMs !== undefined && 'Its lifetime starts again.'}
      </p>
      <p>
        <TokenUse lastUsedMs={lastUsedMs} />
      </p>
      <Select
        name="overlapMs"
        label="The old secret stops working"
        options={OVERLAPS}
        hint="Running jobs need it until they finish. It never outlasts its expiry date."
      />
    </DialogButton>
  )
}
