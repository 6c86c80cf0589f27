/** The options of the checks that stages and promotions share. */
import { SEVERITIES } from '../../api-types/advisories-text.ts'
import type { StageChecks } from '../../api-types/stages.ts'
import { Checkbox, Select } from '../components/form.tsx'

const THRESHOLDS = SEVERITIES.filter((severity) => severity !== 'unrated')

type FieldsProps = {
  readonly checks: StageChecks
  /** The gate that a stage remembers. It can be changed, but not removed. */
  readonly remembered?: StageChecks['failOn']
  readonly onChange: (to: StageChecks) => void
}

const FAIL_ON_OPTIONS = [{ value: '', label: 'never' }, ...THRESHOLDS]

export function CheckFields({ checks, remembered, onChange }: FieldsProps) {
  const failOn = checks.failOn ?? remembered
  return (
    <>
      <Select
        name="failOn"
        label="Fail on advisories"
        hint="Applies to advisories of this severity or higher."
        options={remembered ? THRESHOLDS : FAIL_ON_OPTIONS}
        value={failOn ?? ''}
        onChange={(text) =>
          onChange({ ...checks, failOn: THRESHOLDS.find((severity) => severity === text) })
        }
      />
      {failOn && (
        <Checkbox
          name="allowUnchecked"
          label="Allow contents that could not be checked for advisories"
          checked={checks.allowUnchecked ?? false}
          onChange={(event) => onChange({ ...checks, allowUnchecked: event.currentTarget.checked })}
        />
      )}
      <Checkbox
        name="allowSnapshots"
        label="Allow dependencies on SNAPSHOTs"
        checked={checks.allowSnapshots ?? false}
        onChange={(event) => onChange({ ...checks, allowSnapshots: event.currentTarget.checked })}
      />
    </>
  )
}
