import type { AnyGrant } from '../../../api-types/grants.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Field, type FormValues } from '../../components/form.tsx'
import { SubjectField } from './subject-field.tsx'

type Props = {
  /** A fixed subject, which replaces the subject selector. */
  readonly subject: string | undefined
  readonly onGrant: (grant: AnyGrant) => Promise<void>
}

/** A button that grants `view` on one application. */
export function ViewerButton({ subject, onGrant }: Props) {
  const grant = ({ text }: FormValues) =>
    onGrant({ subject: subject ?? text('subject'), action: 'view', blueprint: text('blueprint') })
  return (
    <DialogButton
      text="Add viewer"
      title="Add a viewer of an application"
      submit="Grant"
      onSubmit={grant}
    >
      <div class="fields">
        {subject === undefined && <SubjectField />}
        <Field name="blueprint" label="Application" required />
      </div>
      <p class="faint small">
        Viewers can read the application's status and logs, and change nothing. Logs may contain
        secrets.
      </p>
    </DialogButton>
  )
}
