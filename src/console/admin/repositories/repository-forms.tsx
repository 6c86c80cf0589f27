import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { addGrant } from '../../../api-types/grants.ts'
import type { getMavenCentral } from '../../../api-types/node.ts'
import type {
  addRepository,
  changeRepository,
  Deployed,
  listRepositories,
  previewRepository,
  Repository,
} from '../../../api-types/repositories.ts'
import { REPOSITORY_TYPES } from '../../../api-types/repository-settings.ts'
import {
  CACHE_WRITERS_NOTE,
  CENTRAL,
  describeDeployed,
  grantReadCommand,
  JOINS_PUBLIC_NOTE,
} from '../../../safeguards/new-repository.ts'
import { attempt } from '../../api/api-error.ts'
import { call, callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import type { ButtonProps } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field, type FormValues, Select } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'
import { refusalWarning, withMemberWarnings } from './change-warnings.ts'
import { checkCredentials, credentialChanges } from './credentials.ts'
import { SettingFields, type Suggestion } from './setting-fields.tsx'
import { changesOf, formSettings } from './settings.ts'

const TYPES = Object.entries(REPOSITORY_TYPES).map(([value, purpose]) => ({
  value,
  label: `${value}: ${purpose}`,
}))

type AddProps = Pick<ButtonProps, 'kind'> & {
  readonly text?: string
  /** Prefills the form for Maven Central. */
  readonly isFirstProxy?: boolean
}

export function AddRepositoryButton(props: AddProps) {
  const { text = 'Add repository', kind = 'primary', isFirstProxy = false } = props
  const [type, setType] = useState<Repository['type']>('proxy')
  const [, navigate] = useLocation()
  const settings = formSettings(type, 'add')
  const settingsOf = (values: FormValues) => ({
    type,
    password: values.exact('password') || undefined,
    ...changesOf(settings, undefined, values.text),
  })
  /** Returns what the repository would inherit. Errors are left to `add`, which reports them. */
  const review = async (values: FormValues) => {
    checkCredentials(values)
    const input = { name: values.text('name'), settings: settingsOf(values) }
    const preview = await attempt(
      callRepository<typeof previewRepository>('preview-repository', input),
    )
    const inherited = (preview.ok && preview.value.inherited) || []
    return inherited.length === 0 ? [] : [`A removed repository had this name.`, ...inherited]
  }
  const add = async (values: FormValues) => {
    const name = values.text('name')
    const optsOutOfPublic = canJoinPublic(type) && !values.isChecked('joinsPublic')
    const joinsPublic = optsOutOfPublic ? false : undefined
    const inherit = values.isChecked('is-confirmed') || undefined
    const input = { name, joinsPublic, inherit, ...settingsOf(values) }
    const { changed, warnings } = await withMemberWarnings('public', async () => {
      const added = await callRepository<typeof addRepository>('add-repository', input)
      const failures = values.isChecked('grantsRead') ? await grantRead(name) : []
      return { ...added, warnings: [...(added.warnings ?? []), ...failures] }
    })
    warnings.push(...deployedArtifactWarnings(name, changed.deployed))
    if (type === 'hosted' && !optsOutOfPublic) warnings.push(JOINS_PUBLIC_NOTE)
    if (type === 'cache') warnings.push(`${CACHE_WRITERS_NOTE}.`)
    toast(`Added ${name}.`)
    navigate(href`/repositories/${name}`, { state: { warnings, isNew: true } })
  }
  return (
    <DialogButton
      text={text}
      kind={kind}
      icon="plus"
      title="Add a repository"
      submit="Add"
      review={review}
      onSubmit={add}
    >
      <NewRepositoryFields type={type} onType={setType} isFirstProxy={isFirstProxy} />
    </DialogButton>
  )
}

/** Returns a warning about the deployed artifacts that a new proxy will not fetch, if any. */
function deployedArtifactWarnings(name: string, deployed: Deployed | undefined): string[] {
  if (deployed === undefined) return []
  const [heading, ...indentedLines] = describeDeployed(name, deployed)
  // Each line's indentation serves as the space before it.
  return heading === undefined ? [] : [heading + indentedLines.join(',')]
}

function canJoinPublic(type: Repository['type']): boolean {
  return type === 'hosted' || type === 'proxy'
}

/**
 * Grants read access to all signed-in users. Returns a failure as a warning instead of throwing,
 * since the repository has already been created.
 */
async function grantRead(repository: string): Promise<string[]> {
  const body = { subject: 'authenticated', action: 'read', repository } as const
  const result = await attempt(call<typeof addGrant>('POST', '/grants', { body }))
  if (result.ok) return []
  const failure = `Read access was not granted. ${result.error.message}`
  return [`${failure} To try again: ${grantReadCommand(repository)}`]
}

type FieldsProps = {
  readonly type: Repository['type']
  readonly onType: (type: Repository['type']) => void
  readonly isFirstProxy: boolean
}

function NewRepositoryFields({ type, onType, isFirstProxy }: FieldsProps) {
  const [typedName, setTypedName] = useState<string>()
  const [grantsRead, setGrantsRead] = useState<boolean>()
  const defaultName = isFirstProxy && type === 'proxy' ? CENTRAL : ''
  const name = typedName ?? defaultName
  const isCentral = type === 'proxy' && name.trim() === CENTRAL
  const { value: urlSuggestion } = useLoad(
    async (signal) => (isCentral ? suggestCentral(signal) : undefined),
    [isCentral],
  )
  return (
    <>
      <Field
        name="name"
        label="Name"
        required
        value={name}
        onInput={({ currentTarget }) => setTypedName(currentTarget.value)}
        hint={isCentral ? CENTRAL_NAME_HINT : 'Lowercase letters, digits, - and _.'}
      />
      <Select
        name="type"
        label="Type"
        options={TYPES}
        value={type}
        onChange={(chosen) => onType(chosen as Repository['type'])}
      />
      <SettingFields
        key={type}
        settings={formSettings(type, 'add')}
        suggestions={urlSuggestion && { url: urlSuggestion }}
      >
        {canJoinPublic(type) && (
          <div class="field">
            <Checkbox name="joinsPublic" label="Add it to the group public" defaultChecked />
            <small>
              Every build that uses the group “public” can then download files from this repository.
              {type === 'hosted' &&
                ' Clear the checkbox if releases need approval before builds may use them.'}
            </small>
          </div>
        )}
        {type === 'proxy' && (
          <div class="field">
            <Checkbox
              name="grantsRead"
              label="Let every signed-in user read it"
              checked={grantsRead ?? (isCentral && !urlSuggestion?.isMirror)}
              onChange={({ currentTarget }) => setGrantsRead(currentTarget.checked)}
            />
            <small>
              Adds a read grant for “authenticated”. Without it, users and tokens that are limited
              to your own groupIds cannot download its libraries.
            </small>
          </div>
        )}
      </SettingFields>
    </>
  )
}

const CENTRAL_NAME_HINT = 'With this name, build settings use the proxy in place of Maven Central.'

async function suggestCentral(signal: AbortSignal): Promise<Suggestion & { isMirror?: true }> {
  const central = await attempt(call<typeof getMavenCentral>('GET', '/maven-central', { signal }))
  const { url, isMirror } = central.ok ? central.value : {}
  if (url !== undefined && isMirror) {
    const hint = "A mirror from Maven's settings on the server. It may also have private artifacts."
    return { text: url, hint, isMirror }
  }
  if (url !== undefined) {
    return { text: url, hint: "The URL that Maven on the server's machine uses for Maven Central." }
  }
  const hint = (
    <>
      Copy the URL of Maven Central from the output of <code>mvn help:effective-pom</code> in any
      project. Or run <code>aether repo add central</code> on a machine that has Maven.
    </>
  )
  return { text: '', hint }
}

type EditProps = { readonly repository: Repository; readonly onChange: () => void }

export function EditRepositoryButton({ repository, onChange }: EditProps) {
  const { name, type } = repository
  const [, navigate] = useLocation()
  const editableSettings = formSettings(type, 'add', 'edit')
  const [opened, setOpened] = useState(repository)
  const changesIn = async ({ text }: FormValues) => {
    const { repositories } = await callRepository<typeof listRepositories>('list-repositories', {})
    const current = repositories.find((candidate) => candidate.name === name)
    return changesOf(editableSettings, opened, text, current)
  }
  const review = async (values: FormValues) => {
    checkCredentials(values, opened)
    return [await refusalWarning(name, (await changesIn(values))['refuse'])]
  }
  const save = async (values: FormValues) => {
    const changes = await changesIn(values)
    const settings = { ...changes, ...credentialChanges(changes, values.exact('password')) }
    if (Object.keys(settings).length === 0) return
    const { warnings } = await withMemberWarnings(name, () =>
      callRepository<typeof changeRepository>('change-repository', { name, settings }),
    )
    toast(`Saved the settings of ${name}.`)
    navigate(href`/repositories/${name}`, { replace: true, state: { warnings } })
    onChange()
  }
  return (
    <DialogButton
      text="Edit settings"
      kind="primary"
      title={`Settings of ${name}`}
      isWide={type === 'proxy'}
      submit="Save"
      onOpen={() => setOpened(repository)}
      review={review}
      onSubmit={save}
    >
      <SettingFields settings={editableSettings} repository={opened} />
    </DialogButton>
  )
}
