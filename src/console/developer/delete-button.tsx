import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { describeDependents } from '../../api-types/deletion-text.ts'
import type { Infer } from '../../api-types/endpoint.ts'
import type { deleteArtifacts } from '../../api-types/lifecycle.ts'
import { TRASH_DAYS } from '../../api-types/trash-retention.ts'
import { showBytes } from '../../base/quantity.ts'
import { showCount } from '../../base/text.ts'
import { problemOf } from '../api/api-error.ts'
import { callRepository } from '../api/client.ts'
import { confirmPlan } from '../api/confirm-plan.ts'
import { useLoad } from '../api/use-load.ts'
import { Button } from '../components/button.tsx'
import { Dialog } from '../components/dialog.tsx'
import { Loaded, Notice } from '../components/feedback.tsx'
import { Checkbox, Form, type FormValues, Select } from '../components/form.tsx'
import { toast } from '../components/toast.tsx'
import { WarningList } from '../components/warning-list.tsx'
import { showNumber } from '../format.ts'
import { useQueryParameter } from '../location.ts'
import { coordinatesHref } from './links.ts'
import { useRepositories } from './repositories.tsx'

export type DeleteScope = {
  readonly label: string
  readonly target: string
  readonly modules?: true
}

type DeleteProps = {
  readonly title: string
  /** The choices of what to delete, narrowest first. */
  readonly scopes: readonly [DeleteScope, ...DeleteScope[]]
  /** The repositories that contain the item and in which the user may delete it. */
  readonly repositories: readonly string[]
  readonly onDeleted: (scope: DeleteScope, repository: string) => void
}

export function DeleteButton(props: DeleteProps) {
  const [isOpen, setOpen] = useState(false)
  if (props.repositories.length === 0) return null
  return (
    <>
      <Button isDestructive onClick={() => setOpen(true)}>
        Delete
      </Button>
      {isOpen && <DeleteDialog {...props} onClose={() => setOpen(false)} />}
    </>
  )
}

/**
 * Prompts for the repository and scope, and for confirmation, with a dry-run preview of the
 * deletion.
 */
function DeleteDialog(props: DeleteProps & { readonly onClose: () => void }) {
  const { title, scopes, repositories, onDeleted, onClose } = props
  const [browsedRepository] = useQueryParameter('repository')
  const [repository, setRepository] = useState(initialRepository(repositories, browsedRepository))
  const [label, setLabel] = useState(scopes[0].label)
  const scope = scopes.find((candidate) => candidate.label === label) ?? scopes[0]
  const input = { target: scope.target, modules: scope.modules, repository }
  const dryRun = (signal?: AbortSignal) =>
    callRepository<typeof deleteArtifacts>('delete', { ...input, dryRun: true }, signal)
  const preview = useLoad(async (signal) => (repository ? dryRun(signal) : undefined), [input])
  const [isDiskFull, setDiskFull] = useState(false)
  const remove = async (values: FormValues) => {
    const force = values.isChecked('force') || undefined
    const purge = values.isChecked('purge') || undefined
    try {
      await confirmPlan(preview.value ?? {}, {
        act: (plan) =>
          callRepository<typeof deleteArtifacts>('delete', { ...input, force, purge, plan }),
        refresh: preview.reload,
      })
    } catch (cause) {
      const { kind } = problemOf(cause)
      if (kind === 'no-space') setDiskFull(true)
      if (kind === 'needed') preview.reload()
      throw cause
    }
    toast(`${scope.target} of ${repository} is ${purge ? 'deleted permanently' : 'in the trash'}.`)
    onClose()
    onDeleted(scope, repository)
  }
  return (
    <Dialog title={`Delete ${title}?`} onClose={onClose}>
      <Form
        submit="Delete"
        isDangerous
        isDisabled={preview.value === undefined}
        onSubmit={remove}
        onCancel={onClose}
      >
        <Select
          name="repository"
          label="From the repository"
          options={[{ value: '', label: 'Choose…' }, ...repositories]}
          value={repository}
          onChange={setRepository}
        />
        {scopes.length > 1 && (
          <Select
            name="scope"
            label="What to delete"
            options={scopes.map((candidate) => candidate.label)}
            value={label}
            onChange={setLabel}
          />
        )}
        {repository === '' && <p>This item is in {repositories.join(' and ')}: choose one.</p>}
        {repository !== '' && (
          <Loaded from={preview}>{(planned) => planned && <Preview planned={planned} />}</Loaded>
        )}
        {isDiskFull && <Checkbox name="purge" label="Delete permanently, without the trash" />}
      </Form>
    </Dialog>
  )
}

/**
 * Returns the repository in the URL if it is a candidate, or the only candidate if the URL names no
 * repository. Otherwise returns '', so that the user must choose.
 */
function initialRepository(candidates: readonly string[], browsedRepository: string): string {
  if (candidates.includes(browsedRepository)) return browsedRepository
  const [first = '', ...others] = candidates
  return browsedRepository === '' && others.length === 0 ? first : ''
}

function Preview({ planned }: { readonly planned: Infer<typeof deleteArtifacts.output> }) {
  const { repository, files, bytes, remainingParent } = planned
  const { listed, total } = planned.preview ?? { listed: [], total: 0 }
  const dependents = describeDependents(planned)
  const isProxy = useRepositories().value?.some(
    ({ name, type }) => name === repository && type === 'proxy',
  )
  return (
    <>
      {dependents.length > 0 && (
        <div class="notice warning anywhere stack tight">
          <strong>Builds or applications may need it:</strong>
          {dependents.map((line) => (
            <p key={line}>{line}</p>
          ))}
          <Checkbox key={dependents.join()} name="force" label="Delete it anyway" required />
        </div>
      )}
      <p role="status">
        This moves{' '}
        <strong>
          {showCount(files, 'file')} ({showBytes(bytes)})
        </strong>{' '}
        from {repository} to the trash. The trash keeps files for {TRASH_DAYS} days.{' '}
        {isProxy
          ? 'The next build fetches them again, if the upstream still has them.'
          : 'Builds that need these files will fail.'}
      </p>
      <WarningList warnings={planned.warnings} />
      {remainingParent && (
        <Notice>
          The parent POM is not deleted. To delete the whole release, open{' '}
          <Link href={coordinatesHref(remainingParent, repository)}>{remainingParent}</Link>.
        </Notice>
      )}
      <ul class="pairs" aria-label="What is deleted">
        {listed.map((name) => (
          <li key={name}>
            <code>{name}</code>
          </li>
        ))}
        {total > listed.length && <li>and {showNumber(total - listed.length)} more</li>}
      </ul>
    </>
  )
}
