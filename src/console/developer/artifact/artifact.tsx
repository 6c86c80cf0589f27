import { Link } from 'wouter-preact'
import { formatGa } from '../../../maven/model/coordinates.ts'
import { queryOf } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded, Notice } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { TabLinks } from '../../components/tabs.tsx'
import { href, useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { FindingsNotice } from '../advisories/findings-card.tsx'
import { LibraryPage, NewestBadge } from '../library/library-page.tsx'
import { type ArtifactId, artifactHref, browseCrumbs } from '../links.ts'
import { Dependencies } from '../tree/dependency-tree.tsx'
import { WhyCard } from '../why/why-card.tsx'
import { ClaimCard } from './claim-card.tsx'
import { AFTER_UPLOAD, ClaimNotice } from './claim-notice.tsx'
import { Contents } from './contents.tsx'
import { Dependents } from './dependents.tsx'
import { useFindings } from './findings.tsx'
import { Overview } from './overview.tsx'
import { ReadingLinks } from './reading-links.tsx'
import { loadArtifact, type ShownArtifact } from './shown-artifact.ts'
import { VersionActions } from './version-actions.tsx'
import { Versions } from './versions.tsx'

/** Refresh interval. New versions and blocks appear within this time. */
const REFRESH_MS = 60_000

/** Shows the page of an artifact, or of one of its versions. */
export function Artifact({ params }: PageProps<'group' | 'artifact' | 'version'>) {
  const id = { groupId: params.group, artifactId: params.artifact }
  const name = formatGa(id)
  const [repository] = useQueryParameter('repository')
  const loading = useLoad(
    (signal) => loadArtifact(name, params.version, repository, signal),
    [name, params.version, repository],
    { refreshMs: REFRESH_MS },
  )
  if (loading.problem?.status === 404)
    return <NotFound id={id} version={params.version} onChange={loading.reload} />
  return (
    <Loaded from={loading}>
      {(shown) => {
        const View = shown.artifact.isProxied && !shown.isOneVersion ? LibraryPage : Details
        return <View shown={shown} onChange={loading.reload} />
      }}
    </Loaded>
  )
}

type DetailsProps = { readonly shown: ShownArtifact; readonly onChange: () => void }

function Details({ shown, onChange }: DetailsProps) {
  const { artifact, version, pom, isOneVersion } = shown
  const [selectedTab] = useQueryParameter('tab')
  const [repository] = useQueryParameter('repository')
  const findings = useFindings(shown)
  const tabs = [
    { id: '', label: 'Overview', Content: Overview },
    { id: 'versions', label: 'Versions', Content: Versions, count: artifact.total },
    { id: 'dependencies', label: 'Dependencies', Content: Dependencies },
    { id: 'contents', label: 'Contents', Content: Contents },
    { id: 'findings', label: 'Findings', count: findings.count },
    { id: 'used-by', label: 'Used by', Content: Dependents },
  ]
  const currentTab = tabs.find(({ id }) => id === selectedTab)
  const currentId = currentTab?.id ?? ''
  const Content = currentTab?.Content ?? Overview
  const pageHref = artifactHref(artifact, isOneVersion ? version.version : undefined)
  const links = tabs.map(({ id, label, count }) => {
    const query = queryOf({ tab: id || undefined, repository: repository || undefined })
    // For a proxied artifact, link to the library page, which also lists uncached versions.
    if (id === 'versions' && artifact.isProxied)
      return { label, href: artifactHref(artifact) + query, isCurrent: false }
    return { label, count, href: pageHref + query, isCurrent: id === currentId }
  })
  const crumbs = browseCrumbs(artifact.groupId.split('.'), repository)
  if (isOneVersion)
    crumbs.push({ label: artifact.artifactId, href: artifactHref(artifact, undefined, repository) })
  return (
    <Page
      title={isOneVersion ? `${artifact.artifactId} ${version.version}` : artifact.artifactId}
      status={<LatestBadge shown={shown} />}
      crumbs={crumbs}
      description={pom.description && <span class="clipped-lines">{pom.description}</span>}
      actions={
        <>
          <ReadingLinks shown={shown} />
          <VersionActions shown={shown} onChange={onChange} />
        </>
      }
    >
      {version.blocked && (
        <Notice tone="bad">
          <strong>Blocked: builds cannot download this version.</strong> {version.blocked.reason}
        </Notice>
      )}
      {history.state === AFTER_UPLOAD && <ClaimNotice name={shown.name} />}
      {currentId === '' && (
        <FindingsNotice checked={findings.checked} href={`${pageHref}?tab=findings`} />
      )}
      <TabLinks label="Artifact details" tabs={links} />
      {currentId === 'findings' ? findings.content : <Content shown={shown} />}
      {currentId === 'versions' && <ClaimCard name={shown.name} />}
    </Page>
  )
}

function LatestBadge({ shown }: { readonly shown: ShownArtifact }) {
  const { artifact, version, isOneVersion } = shown
  if (artifact.isProxied) return <NewestBadge shown={shown} />
  if (!isOneVersion) return <Badge tone="info">{version.version}</Badge>
  if (version.upstream !== undefined) return <Badge>cached copy</Badge>
  if (version.version === artifact.latest) return <Badge tone="good">latest</Badge>
  return (
    <Link href={artifactHref(artifact, artifact.latest)}>
      <Badge tone="info">latest is {artifact.latest}</Badge>
    </Link>
  )
}

type NotFoundProps = {
  readonly id: ArtifactId
  readonly version: string
  readonly onChange: () => void
}

function NotFound({ id, version, onChange }: NotFoundProps) {
  const repository = useQueryParameter('repository')[0] || undefined
  const request = { ...id, version: version || undefined, repository, isDeploy: false }
  const nextStepLink =
    version === '' ? (
      <Link class="button" href={href`/search?q=${id.artifactId}`}>
        Search for similar names
      </Link>
    ) : (
      <Link class="button" href={`${artifactHref(id)}?tab=versions`}>
        Show all versions
      </Link>
    )
  return (
    <Page title={`${id.artifactId} ${version}`.trim()} crumbs={browseCrumbs(id.groupId.split('.'))}>
      <Card>
        <Empty
          title={`This ${version === '' ? 'artifact' : 'version'} was not found`}
          action={nextStepLink}
        />
      </Card>
      <WhyCard request={request} onChange={onChange}>
        <ClaimCard name={formatGa(id)} />
      </WhyCard>
    </Page>
  )
}
