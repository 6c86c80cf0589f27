/** The artifact page's Refresh, Promote and Delete buttons, each shown only with permission. */

import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { VersionDetails } from '../../../api-types/catalog.ts'
import type { Infer } from '../../../api-types/endpoint.ts'
import type { PromotionChecks, promote } from '../../../api-types/lifecycle.ts'
import type { refreshArtifact } from '../../../api-types/repositories.ts'
import { formatGav } from '../../../maven/model/coordinates.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Loaded, Notice } from '../../components/feedback.tsx'
import { Checkbox, Form, Select } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { showBytes, showCount } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
import { BlockLink } from '../block-link.tsx'
import { CheckFields } from '../check-fields.tsx'
import { DeleteButton, type DeleteScope } from '../delete-button.tsx'
import { artifactHref, browseHref } from '../links.ts'
import { useRepositories } from '../repositories.tsx'
import type { ShownArtifact } from './shown-artifact.ts'

type ActionsProps = { readonly shown: ShownArtifact; readonly onChange: () => void }

export function VersionActions({ shown, onChange }: ActionsProps) {
  const { may, maySomewhere } = useSession()
  const { value: repositories = [] } = useRepositories()
  const [isPromoting, setPromoting] = useState(false)
  const { version } = shown
  const { groupId, artifactId } = version
  const hosted = repositories.filter(({ type }) => type === 'hosted').map(({ name }) => name)
  const sourceRepositories = hosted.filter((name) => version.repositories.includes(name))
  const isAllowedTo = (action: 'deploy' | 'delete') => (repository: string) =>
    may(action, { repository, groupId, artifactId })
  const deletableRepositories = version.repositories.filter(isAllowedTo('delete'))
  const isCachedInProxy = repositories.some(
    ({ name, type }) => type === 'proxy' && shown.artifact.repositories.includes(name),
  )
  const targets = hosted
    .filter((name) => !sourceRepositories.includes(name))
    .filter(isAllowedTo('deploy'))
  const isRelease = !version.version.endsWith('-SNAPSHOT')
  const canPromote = isRelease && sourceRepositories.length > 0 && targets.length > 0
  return (
    <>
      {isCachedInProxy && maySomewhere('deploy') && <RefreshButton artifact={shown.name} />}
      {canPromote && <Button onClick={() => setPromoting(true)}>Promote</Button>}
      {isPromoting && (
        <PromoteDialog
          version={version}
          sources={sourceRepositories}
          targets={targets}
          onChange={onChange}
          onClose={() => setPromoting(false)}
        />
      )}
      {!version.blocked && <BlockLink look="button" target={formatGav(version)} />}
      <DeleteVersion shown={shown} repositories={deletableRepositories} onChange={onChange} />
    </>
  )
}

type DeleteProps = ActionsProps & { readonly repositories: readonly string[] }

function DeleteVersion({ shown, repositories, onChange }: DeleteProps) {
  const [, navigate] = useLocation()
  const { name, artifact, version, isOneVersion } = shown
  const target = formatGav(version)
  const afterDelete = (scope: DeleteScope, repository: string) => {
    const isVersionGone = version.repositories.length === 1
    const isArtifactGone = scope.target === name || (isVersionGone && artifact.total === 1)
    if (isArtifactGone) navigate(browseHref('', repository))
    else if (isVersionGone && isOneVersion) navigate(artifactHref(artifact))
    else onChange()
  }
  return (
    <DeleteButton
      title={version.artifactId}
      repositories={repositories}
      onDeleted={afterDelete}
      scopes={[
        { label: `Version ${version.version}`, target },
        { label: `Release ${version.version} with its modules`, target, modules: true },
        { label: 'All versions', target: name },
      ]}
    />
  )
}

function RefreshButton({ artifact }: { readonly artifact: string }) {
  const refresh = async () => {
    await callRepository<typeof refreshArtifact>('refresh', { artifact })
    toast(`The next build checks the upstreams for ${artifact}.`)
  }
  return (
    <DialogButton text="Refresh" title={`Refresh ${artifact}?`} submit="Refresh" onSubmit={refresh}>
      <p>
        The next build checks the upstreams for new versions and missing files. Run Maven with{' '}
        <code>-U</code>. To download an already cached file again, delete the cached copy.
      </p>
    </DialogButton>
  )
}

type PromoteProps = {
  readonly version: VersionDetails
  readonly sources: readonly string[]
  readonly targets: readonly string[]
  readonly onChange: () => void
  readonly onClose: () => void
}

const OVERRIDES = [
  ['allowMissingDependencies', 'Allow missing dependencies'],
  ['allowMissingModules', 'Allow missing modules'],
] as const

/** Renders the promotion form, with a dry-run preview of the selected options. */
function PromoteDialog({ version, sources, targets, onChange, onClose }: PromoteProps) {
  const [browsedRepository] = useQueryParameter('repository')
  const [preferredFrom, setFrom] = useState(browsedRepository)
  const [preferredTo, setTo] = useState('releases')
  // Fall back to the first option, since a reload may change the lists while the dialog is open.
  const from = sources.find((name) => name === preferredFrom) ?? sources[0] ?? ''
  const to = targets.find((name) => name === preferredTo) ?? targets[0] ?? ''
  const [modules, setModules] = useState(version.packaging === 'pom')
  const [checks, setChecks] = useState<PromotionChecks>({})
  const input = { artifact: formatGav(version), from, to, modules, ...checks }
  const preview = useLoad(
    (signal) => callRepository<typeof promote>('promote', { ...input, dryRun: true }, signal),
    [input],
  )
  const submit = async () => {
    const { artifacts } = await callRepository<typeof promote>('promote', input)
    toast(`Promoted ${showCount(artifacts.length, 'artifact')} to ${to}.`)
    onChange()
    onClose()
  }
  return (
    <Dialog title={`Promote ${version.artifactId} ${version.version}`} onClose={onClose}>
      <Form
        submit="Promote"
        isDisabled={preview.problem?.faults !== undefined}
        onSubmit={submit}
        onCancel={onClose}
      >
        <Select name="from" label="From" options={sources} value={from} onChange={setFrom} />
        <Select name="to" label="To" options={targets} value={to} onChange={setTo} />
        <Checkbox
          name="modules"
          label="With its modules"
          checked={modules}
          onChange={(event) => setModules(event.currentTarget.checked)}
        />
        <CheckFields checks={checks} onChange={setChecks} />
        {OVERRIDES.map(([name, label]) => (
          <Checkbox
            key={name}
            name={name}
            label={label}
            checked={checks[name] ?? false}
            onChange={(event) => setChecks({ ...checks, [name]: event.currentTarget.checked })}
          />
        ))}
        <Loaded from={preview}>{(planned) => <Preview planned={planned} />}</Loaded>
      </Form>
    </Dialog>
  )
}

function Preview({ planned }: { readonly planned: Infer<typeof promote.output> }) {
  const { from, artifacts, leftBehind = [], warnings = [] } = planned
  return (
    <>
      <ul class="pairs" aria-label="What is promoted">
        {artifacts.map(({ artifact, bytes, isNew }) => (
          <li key={artifact}>
            <code class="breakable">{artifact}</code>
            <span class="faint">{isNew ? showBytes(bytes) : 'already exists'}</span>
          </li>
        ))}
      </ul>
      {leftBehind.map(({ artifact, reason }) => (
        <Notice key={artifact} tone="warning">
          The promoted artifacts also need {artifact} ({reason}), which remains in {from}.
        </Notice>
      ))}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
    </>
  )
}
