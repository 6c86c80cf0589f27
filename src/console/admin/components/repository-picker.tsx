import { useState } from 'preact/hooks'
import type { listRepositories, Repository } from '../../../api-types/repositories.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Select } from '../../components/form.tsx'

/** Returns all repositories, or an empty list until they have been loaded. */
export function useRepositoryList(): readonly Repository[] {
  const listing = useLoad(
    (signal) => callRepository<typeof listRepositories>('list-repositories', {}, signal),
    [],
  )
  return listing.value?.repositories ?? []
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
  const isEligible = (repository: Repository) => {
    if (group === undefined) return repository.type !== 'group'
    return repository.name !== group.name && repository.type !== 'cache'
  }
  const candidates = useRepositoryList()
    .filter(isEligible)
    .map((repository) => repository.name)
    .filter((candidate) => !picked.includes(candidate))
  const add = (member: string) => {
    if (member !== '') setPicked([...picked, member])
  }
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
        required={group !== undefined && picked.length === 0}
        onChange={add}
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
