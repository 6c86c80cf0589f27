import { useState } from 'preact/hooks'
import type { listBlueprints } from '../../../api-types/blueprints.ts'
import type { listTokens } from '../../../api-types/tokens.ts'
import type { listTrustRules } from '../../../api-types/trust.ts'
import type { listUsers } from '../../../api-types/users.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Field, Select } from '../../components/form.tsx'

/** Option for typing a name, because users and groups can get grants before their first sign-in. */
const NOT_LISTED = { value: 'not listed', label: 'Someone who is not listed…' }

/**
 * Form field that selects a `subject` from all known users, groups, tokens, trust rules and
 * blueprints.
 */
export function SubjectField() {
  const subjects = useLoad(loadSubjects, [])
  const [selection, setSelection] = useState('')
  const isTyped = selection === NOT_LISTED.value
  return (
    <>
      <Select
        name={isTyped ? 'choice' : 'subject'}
        label="Who"
        options={[{ value: '', label: 'Choose…' }, ...(subjects.value ?? []), NOT_LISTED]}
        value={selection}
        onChange={setSelection}
        required
      />
      {isTyped && (
        <Field
          name="subject"
          label="Name"
          required
          placeholder="group:payments"
          hint="Enter user:<name>, group:<name> or blueprint:<name>."
        />
      )}
    </>
  )
}

async function loadSubjects(signal: AbortSignal): Promise<readonly string[]> {
  const [{ users }, { tokens }, { rules }, { blueprints }] = await Promise.all([
    call<typeof listUsers>('GET', '/users', { signal }),
    call<typeof listTokens>('GET', '/tokens', { signal }),
    call<typeof listTrustRules>('GET', '/trust', { signal }),
    call<typeof listBlueprints>('GET', '/blueprints', { signal }),
  ])
  const groups = [...new Set(users.flatMap((user) => user.groups))].sort()
  return [
    'authenticated',
    'anonymous',
    ...groups.map((name) => `group:${name}`),
    ...users.map(({ name }) => `user:${name}`),
    ...tokens.map(({ name }) => `token:${name}`),
    ...rules.map(({ name }) => `trust:${name}`),
    ...blueprints.map(({ name }) => `blueprint:${name}`),
  ]
}
