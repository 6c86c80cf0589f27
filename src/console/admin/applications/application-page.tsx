import type { BlueprintStatus, getBlueprint } from '../../../api-types/blueprints.ts'
import { shownState } from '../../../api-types/blueprints-text.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { Page } from '../../components/page.tsx'
import { TabLinks } from '../../components/tabs.tsx'
import { Time } from '../../components/time.tsx'
import { href } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { StateBadge } from '../components/state-badge.tsx'
import { LIVE } from '../refresh.ts'
import { loadPanels, PanelCard } from '../services/panel-card.tsx'
import { ApplyButton } from './apply-button.tsx'
import { Contents } from './contents.tsx'
import { useFindings } from './findings.tsx'
import { findCurrentVersion, History, loadHistory, useHistory } from './history.tsx'
import { Logs } from './logs.tsx'
import { RestartButton } from './operation-buttons.tsx'
import { Overview } from './overview.tsx'
import { DeleteButton, RollBackButton } from './rollout-buttons.tsx'
import { useMayRelease } from './use-may-release.ts'

export function ApplicationPage({ params: { name, tab } }: PageProps<'name' | 'tab'>) {
  const isAdministrator = useSession().may('administer')
  const mayRelease = useMayRelease(name)
  const loading = useLoad(
    (signal) =>
      call<typeof getBlueprint>('GET', '/blueprints/{name}', { params: { name }, signal }),
    [name],
    LIVE,
  )
  const isMissing = loading.problem?.status === 404
  // If the blueprint has been deleted, do not show its last known status.
  const status = isMissing ? undefined : loading.value
  const loadText = async (signal: AbortSignal) => {
    // A token with the release role may not read the history.
    if (status === undefined || !isAdministrator) return ''
    const { versions } = await loadHistory(name, signal)
    const canary = versions.find(({ revision }) => revision === status.canary?.revision)
    return (canary ?? findCurrentVersion(versions, status))?.text ?? ''
  }
  const revision = status?.historyRevision ?? status?.revision ?? 0
  const history = useHistory(mayRelease ? status : undefined)
  const actions = status && (
    <>
      {isAdministrator && <DeleteButton name={name} />}
      {isAdministrator &&
        status.canary === undefined &&
        status.slices.some((it) => it.wanted > 0) && (
          <RestartButton name={name} onChange={loading.reload} />
        )}
      {history.value?.rollbackRevision !== undefined && (
        <RollBackButton name={name} onChange={loading.reload} />
      )}
      <ApplyButton
        text="Update"
        loadText={loadText}
        revision={status.canary?.revision ?? revision}
        onApplied={loading.reload}
      />
    </>
  )
  const Tabs = mayRelease ? Sections : ViewerSections
  return (
    <Page
      title={name}
      crumbs={
        isAdministrator || !mayRelease ? [{ label: 'Applications', href: '/applications' }] : []
      }
      status={status && <StateBadge state={shownState(status)} />}
      description={
        status && (
          <>
            Revision {revision}, applied <Time ms={status.appliedMs} /> by {status.by}
            {status.environment && `, in the environment ${status.environment}`}
          </>
        )
      }
      actions={
        mayRelease &&
        (isMissing ? <ApplyButton text="Apply blueprint" onApplied={loading.reload} /> : actions)
      }
    >
      <Loaded from={{ ...loading, value: status }}>
        {(loadedStatus) => <Tabs status={loadedStatus} tab={tab} onChange={loading.reload} />}
      </Loaded>
    </Page>
  )
}

type SectionsProps = {
  readonly status: BlueprintStatus
  readonly tab: string
  readonly onChange: () => void
}

/** The tabs for a user who may read only the status and the logs. */
function ViewerSections({ status, tab, onChange }: SectionsProps) {
  const showsLogs = tab === 'logs'
  const tabs = [
    { label: 'Overview', href: href`/applications/${status.name}`, isCurrent: !showsLogs },
    { label: 'Logs', href: href`/applications/${status.name}/logs`, isCurrent: showsLogs },
  ]
  return (
    <>
      <TabLinks label="Application" tabs={tabs} />
      {showsLogs ? <Logs status={status} /> : <Overview status={status} onChange={onChange} />}
    </>
  )
}

/** An application's tabs: the built-in tabs, plus one for each service panel that has a table. */
function Sections({ status, tab, onChange }: SectionsProps) {
  const { name, requires, waitingFor } = status
  const isAdministrator = useSession().may('administer')
  const readyServices = requires
    .map(({ service }) => service)
    .filter((service) => !waitingFor.includes(service))
  const services = isAdministrator ? readyServices : []
  const panels = useLoad(async (signal) => {
    const panelLists = await Promise.all(services.map((service) => loadPanels(service, signal)))
    return panelLists.flat()
  }, services)
  const findings = useFindings(status)
  const overview = {
    id: '',
    label: 'Overview',
    content: <Overview status={status} onChange={onChange} />,
  }
  const history = {
    id: 'history',
    label: 'History',
    content: <History status={status} onChange={onChange} />,
  }
  const panelSections = (panels.value ?? [])
    .filter(({ panel }) => panel.rows !== undefined)
    .map((servicePanel) => {
      const { service, panel } = servicePanel
      const id = `${service}.${panel.title.toLowerCase()}`
      return {
        id,
        label: panel.title,
        content: <PanelCard key={id} {...servicePanel} blueprint={name} />,
      }
    })
  const sections = [
    overview,
    { id: 'contents', label: 'Contents', content: <Contents status={status} /> },
    { id: 'findings', label: 'Findings', content: findings.content },
    { id: 'logs', label: 'Logs', content: <Logs status={status} /> },
    ...(isAdministrator ? [history] : []),
    ...panelSections,
  ]
  // An unknown tab may belong to a panel that is still loading.
  const fallback = panels.isPending ? undefined : overview
  const current = sections.find(({ id }) => id === tab) ?? fallback
  const tabs = sections.map(({ id, label }) => {
    return {
      label,
      href: id === '' ? href`/applications/${name}` : href`/applications/${name}/${id}`,
      isCurrent: id === current?.id,
      count: id === 'findings' ? findings.count : undefined,
    }
  })
  return (
    <>
      <TabLinks label="Application" tabs={tabs} />
      {current?.content}
    </>
  )
}
