import type { addGrant, listGrants } from '../../../api-types/grants.ts'
import type { User } from '../../../api-types/users.ts'
import { describePermission } from '../../../slice/principal.ts'
import { call } from '../../api/client.ts'
import { Dialog } from '../../components/dialog.tsx'
import { Form, type FormValues, type Warnings } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { warningsOf } from '../../components/warning-list.tsx'
import { GrantFields, grantOf } from './rights-fields.tsx'

/**
 * Returns the subject for which to offer a first grant: the new user's first group without a grant,
 * or the user if they have no groups. Returns undefined if all their groups have grants.
 */
export async function subjectWithoutGrant({
  name,
  groups,
}: Pick<User, 'name' | 'groups'>): Promise<string | undefined> {
  if (groups.length === 0) return `user:${name}`
  const { grants, artifactGrants = [] } = await call<typeof listGrants>('GET', '/grants')
  const granted = new Set([...grants, ...artifactGrants].map(({ subject }) => subject))
  return groups.map((group) => `group:${group}`).find((subject) => !granted.has(subject))
}

type Props = {
  readonly subject: string
  readonly onGranted: (warnings: Warnings) => void
  readonly onClose: () => void
}

/**
 * Dialog that offers a first grant for a new user, or for one of their groups that has no grant
 * yet.
 */
export function FirstGrantDialog({ subject, onGranted, onClose }: Props) {
  const add = async (values: FormValues) => {
    const body = grantOf(values)
    const { grant, ...response } = await call<typeof addGrant>('POST', '/grants', { body })
    toast(`${grant.subject} may now ${describePermission(body)}.`)
    onGranted(warningsOf(response))
  }
  return (
    <Dialog title="Grant permissions" onClose={onClose}>
      <Form submit="Grant" onSubmit={add} onCancel={onClose}>
        <p>{subject} has no grant yet. Developers usually need deploy, which includes read.</p>
        <GrantFields subject={subject} action="deploy" />
      </Form>
    </Dialog>
  )
}
