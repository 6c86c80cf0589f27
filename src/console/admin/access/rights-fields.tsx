/** Form fields for grants and roles, and functions that read their values. */
import { useState } from 'preact/hooks'
import type { Grant } from '../../../api-types/grants.ts'
import type { Role, ScopedRole } from '../../../api-types/tokens.ts'
import { ACTIONS, type Action } from '../../../slice/principal.ts'
import { Badge } from '../../components/feedback.tsx'
import { FieldError } from '../../components/field-errors.ts'
import { Checkbox, Field, type FormValues, Select } from '../../components/form.tsx'
import { RepositoryPicker, useRepositoryList } from '../components/repository-picker.tsx'
import { SubjectField } from './subject-field.tsx'

type GrantProps = {
  /** Also lists group repositories. An access check accepts them, but a grant does not. */
  readonly withGroups?: boolean
  /** A fixed subject, which replaces the subject selector. */
  readonly subject?: string | undefined
  /** The initially selected action. */
  readonly action?: Action
}

export function GrantFields({ withGroups = false, subject, action }: GrantProps) {
  const repositories = useRepositoryList().filter(({ type }) => withGroups || type !== 'group')
  return (
    <div class="fields">
      {subject === undefined ? (
        <SubjectField />
      ) : (
        <input type="hidden" name="subject" value={subject} />
      )}
      <Select
        name="action"
        label="Action"
        options={ACTIONS}
        value={action}
        hint="Each action includes the actions listed above it."
      />
      <Select
        name="repository"
        label="Repository"
        options={[{ value: '', label: 'All' }, ...repositories.map(({ name }) => name)]}
      />
      <Field
        name="groupId"
        label="Maven group or artifact"
        placeholder="com.acme"
        hint="A Maven group (includes subgroups) or an artifact such as com.acme:parent. Leave empty for all."
      />
    </div>
  )
}

export function grantOf({ text, optional }: FormValues): Grant {
  return {
    subject: text('subject'),
    action: text('action') as Action,
    repository: optional('repository'),
    groupId: optional('groupId'),
  }
}

const ROLES = [
  { value: 'read', label: 'read: resolve artifacts' },
  { value: 'deploy', label: 'deploy: resolve and upload artifacts' },
  { value: 'release', label: 'release: upload artifacts and update one application' },
  { value: 'admin', label: 'admin: everything' },
]

const SUBGROUPS = 'A groupId such as com.acme also covers com.acme.shop.'

export function RoleFields() {
  const [role, setRole] = useState('read')
  return (
    <>
      <Select name="role" label="Role" options={ROLES} value={role} onChange={setRole} />
      {role === 'release' && <Field name="blueprint" label="Application" required />}
      {role !== 'admin' && (
        <>
          <RepositoryPicker name="repositories" label="Repositories" hint="Leave empty for all." />
          <Field
            name="groupIds"
            label="Maven groups"
            hint={role === 'release' ? SUBGROUPS : `${SUBGROUPS} Leave empty for all groupIds.`}
          />
          {role === 'release' && <Checkbox name="allGroups" label="Allow all groupIds instead" />}
        </>
      )}
    </>
  )
}

export function roleOf({ text, optional, list }: FormValues): ScopedRole {
  return {
    role: text('role') as Role,
    blueprint: optional('blueprint'),
    repositories: list('repositories'),
    groupIds: list('groupIds'),
  }
}

/** Returns the query that goes with `roleOf`. */
export function roleQueryOf({ text, list, isChecked }: FormValues) {
  const allGroups = isChecked('allGroups')
  if (text('role') === 'release' && allGroups === (list('groupIds') !== undefined)) {
    throw new FieldError('groupIds', 'Either enter groupIds, or allow all of them.')
  }
  return { 'all-groups': allGroups || undefined }
}

export function RoleSummary({
  of: { role, blueprint, groupIds, repositories },
}: {
  readonly of: ScopedRole
}) {
  const scope = [blueprint ?? [], groupIds ?? []].flat().join(', ')
  return (
    <div class="breakable">
      <Badge tone={role === 'admin' ? 'warning' : 'neutral'}>{role}</Badge> {scope}
      {repositories && <span class="faint"> in {repositories.join(', ')}</span>}
    </div>
  )
}
