import { useState } from 'preact/hooks'
import { Link, useLocation } from 'wouter-preact'
import type {
  evictCopies,
  Repository,
  removeRepository,
  UpstreamSummary,
} from '../../../api-types/repositories.ts'
import { shownState } from '../../../api-types/upstream-state.ts'
import { showBytes } from '../../../base/quantity.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { CopyButton } from '../../components/code.tsx'
import { Badge, Empty, Loaded, Notice } from '../../components/feedback.tsx'
import { Card, Facts, Page } from '../../components/page.tsx'
import { withEditSettings } from '../../components/remedy.ts'
import { toast } from '../../components/toast.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { href } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { StateBadge } from '../components/state-badge.tsx'
import { BuildCacheCards } from './build-cache-card.tsx'
import { CleanupCard } from './cleanup-card.tsx'
import { HostedSize } from './hosted-size.tsx'
import { EditRepositoryButton } from './repository-forms.tsx'
import { formSettings, textOf } from './settings.ts'
import { UpstreamCard } from './upstream-card.tsx'
import { UpstreamTestCard } from './upstream-test.tsx'
import { useRepositories } from './use-repositories.ts'
import { useChangeWarnings } from './use-warnings.ts'

export function RepositoryPage({ params: { name } }: PageProps<'name'>) {
  const { publicUrl } = useSession()
  const listing = useRepositories()
  const repository = listing.value?.repositories.find((candidate) => candidate.name === name)
  const upstream = listing.value?.upstreams.find((candidate) => candidate.name === name)
  const allRepositories = listing.value?.repositories ?? []
  const settingWarnings = repository?.warnings ?? []
  const changeWarnings = useChangeWarnings()
  const warnings = [...new Set([...settingWarnings, ...changeWarnings])]
  // An edit outdates the result of a connection test.
  const [edits, setEdits] = useState(0)
  const afterEdit = () => {
    setEdits(edits + 1)
    listing.reload()
  }
  const editButtons = repository && !repository.isDeclared && (
    <>
      {repository.isAdded && <RemoveButton repository={repository} all={allRepositories} />}
      <EditRepositoryButton repository={repository} onChange={afterEdit} />
    </>
  )
  return (
    <Page
      title={name}
      crumbs={[{ label: 'Repositories', href: '/repositories' }]}
      status={
        <>
          {repository && <Badge>{repository.type}</Badge>}
          {upstream && <StateBadge state={shownState(upstream)} />}
        </>
      }
      actions={
        <>
          {upstream && <EvictButton upstream={upstream} onChange={listing.reload} />}
          {editButtons}
        </>
      }
    >
      <Loaded from={listing}>
        {() =>
          repository === undefined ? (
            <Empty title={`There is no repository ${name}`}>
              <Link href="/repositories">See all repositories.</Link>
            </Empty>
          ) : (
            <>
              {repository.isDeclared && (
                <Notice>
                  This repository is defined in the nodes’ aether.toml. Edit that file to change it.
                </Notice>
              )}
              <WarningList
                warnings={repository.isDeclared ? warnings : warnings.map(withEditSettings)}
              />
              {repository.type === 'proxy' && (
                <UpstreamTestCard key={`${name} ${edits}`} name={name} onChange={listing.reload} />
              )}

              {upstream && <UpstreamCard upstream={upstream} />}
              <Card
                title="Settings"
                actions={
                  repository.type !== 'cache' && (
                    <Link href={href`/browse?repository=${name}`}>Browse its files</Link>
                  )
                }
              >
                <Facts facts={factsOf(repository, publicUrl, allRepositories)} />
              </Card>
              {repository.type === 'cache' && <BuildCacheCards cache={repository} />}
              {(repository.type === 'hosted' || repository.type === 'proxy') && (
                <CleanupCard key={name} repository={repository} onChange={listing.reload} />
              )}
            </>
          )
        }
      </Loaded>
    </Page>
  )
}

function factsOf(repository: Repository, publicUrl: string, all: readonly Repository[]) {
  const { name, type } = repository
  const memberOf = groupsContaining(name, all).join(', ') || 'no group'
  const url = publicUrl + href`/repository/${name}`
  // Omit the quota, which the Size row already shows.
  const shownSettings = formSettings(type, 'add', 'edit').filter(
    (setting) => setting.name !== 'quota',
  )
  const settings = shownSettings.map((setting) => {
    const text = textOf(setting, repository)
    if (text === '') return [setting.field.label, undefined]
    return [setting.field.label, setting.type === 'switch' ? 'yes' : text]
  })
  return {
    'Address for builds': (
      <>
        <code class="breakable">{url}</code> <CopyButton text={url} label="the address" />
      </>
    ),
    'Member of': type === 'cache' ? undefined : memberOf,
    Size: type === 'hosted' ? <HostedSize repository={repository} /> : undefined,
    ...Object.fromEntries(settings),
  }
}

function groupsContaining(name: string, all: readonly Repository[]): string[] {
  return all.filter(({ members }) => members?.includes(name)).map((group) => group.name)
}

const REMOVAL_CONSEQUENCES = {
  hosted: 'Builds will no longer be able to deploy to it. It can be removed only if it is empty.',
  proxy: 'Its cached files are no longer served, unless you add the repository again.',
  group: 'Builds that resolve from it will fail. Its member repositories are kept.',
  cache: 'Its entries are deleted. Builds that use it will run without this cache.',
}

type RemoveProps = { readonly repository: Repository; readonly all: readonly Repository[] }

function RemoveButton({ repository: { name, type }, all }: RemoveProps) {
  const groups = groupsContaining(name, all)
  // A removed repository leaves only the group `public` by itself.
  const holders = groups.filter((group) => group !== 'public').join(', ')
  const [, navigate] = useLocation()
  const remove = async () => {
    const removed = await callRepository<typeof removeRepository>('remove-repository', { name })
    toast(`Removed ${name}.`)
    const warnings = removed.warnings?.map((warning) => `${name}: ${warning}`)
    navigate('/repositories', { state: { warnings } })
  }
  return (
    <ConfirmButton
      verb="Remove"
      subject={`repository ${name}`}
      kind="plain"
      isDisabled={holders !== ''}
      onConfirm={remove}
    >
      {holders ? `First remove it from the members of ${holders}.` : REMOVAL_CONSEQUENCES[type]}{' '}
      {groups.length > 0 && <strong>Builds reach it through {groups.join(', ')}.</strong>}
    </ConfirmButton>
  )
}

type EvictProps = { readonly upstream: UpstreamSummary; readonly onChange: () => void }

function EvictButton({ upstream: { name, url }, onChange }: EvictProps) {
  const evict = async () => {
    const { files, bytes } = await callRepository<typeof evictCopies>('evict-copies', {
      name,
      from: url,
    })
    toast(`Evicted ${showCount(files, 'file')} (${showBytes(bytes)}).`)
    onChange()
  }
  return (
    <ConfirmButton verb="Evict copies" subject={`of ${name}`} kind="plain" onConfirm={evict}>
      All files cached from {url} will be deleted permanently. Builds will fetch the files again,
      and will fail if the upstream is unreachable or no longer has them. To delete a single cached
      file, use the artifact page.
    </ConfirmButton>
  )
}
