import { useState } from 'preact/hooks'
import type { listRepositories, Repository } from '../../../api-types/repositories.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Select } from '../../components/form.tsx'

/** Returns all repositories, or an empty list until they have been loaded. */
export function useRepositoryList(): readonly Repository[] {
  const listed = useLoad(
    (signal) => callRepository<typeof listRepositories>('list-repositories', {}, signal),
    [],
  )
  return listed.value?.repositories ?? []
}

type PickerProps = {
  readonly name: string
  readonly label: string
  readonly hint?: string | undefined
  readonly initial?: readonly string[] | undefined
  /**
   * The group whose members are being picked, if any. Members can be reordered, and can be groups
   * themselves.
   */
  readonly group?: { readonly name: string | undefined }
}

/** Renders a form field for picking repositories. Its value is their comma-separated names. */
export function RepositoryPicker({ name, label, hint, initial = [], group }: PickerProps) {
  const [picked, setPicked] = useState(initial)
  const candidates = useRepositoryList()
    .filter((each) =>
      group ? each.name !== group.name && each.type !== 'cache' : each.type !== 'group',
    )
    .filter((each) => !picked.includes(each.name))
    .map((each) => each.name)
  const moveUp = (member: string, index: number) =>
    setPicked(picked.toSpliced(index, 1).toSpliced(index - 1, 0, member))
  return (
    <div class="field">
      <input type="hidden" name={name} value={picked.join(', ')} />
      <Select
        name={`${name}-to-add`}
        label={label}
        hint={hint}
        options={[{ value: '', label: 'Add a repository…' }, ...candidates]}
        value=""
        onChange={(added) => added !== '' && setPicked([...picked, added])}
      />
      <ol class="picked" aria-label={`Picked: ${label}`}>
        {picked.map((member, index) => (
          <li key={member} class="row">
            <span class="breakable">{member}</span>
            {group && index > 0 && (
              <Button
                kind="quiet"
                label={`Move up ${member}`}
                onClick={() => moveUp(member, index)}
              >
                Move up
              </Button>
            )}
            <Button
              kind="quiet"
              icon="close"
              label={`Remove ${member}`}
              onClick={() => setPicked(picked.toSpliced(index, 1))}
            />
          </li>
        ))}
      </ol>
    </div>
  )
}
