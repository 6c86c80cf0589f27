/** The page of a library that exists only in proxies. Each cached version has its own page. */

import { Link } from 'wouter-preact'
import type { Library } from '../../../api-types/library.ts'
import { queryOf } from '../../api/client.ts'
import { Caveats } from '../../components/caveats.tsx'
import { Snippets } from '../../components/code.tsx'
import { Badge, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { TabLinks } from '../../components/tabs.tsx'
import { useQueryParameter } from '../../location.ts'
import { ClaimCard } from '../artifact/claim-card.tsx'
import { dependencySnippets } from '../artifact/dependency-snippets.ts'
import { Dependents } from '../artifact/dependents.tsx'
import { Downloads } from '../artifact/downloads.tsx'
import { About } from '../artifact/overview.tsx'
import { ReadingLinks } from '../artifact/reading-links.tsx'
import type { ShownArtifact } from '../artifact/shown-artifact.ts'
import { VersionActions } from '../artifact/version-actions.tsx'
import { artifactHref, browseCrumbs } from '../links.ts'
import { IndexingNotice } from '../marks.tsx'
import { LibraryVersions } from './library-versions.tsx'
import { type ShownLibrary, useLibrary } from './use-library.ts'

type PageProps = { readonly shown: ShownArtifact; readonly onChange: () => void }
type Props = { readonly shown: ShownArtifact; readonly library: ShownLibrary }

export function LibraryPage({ shown, onChange }: PageProps) {
  const { artifact, pom } = shown
  const [selectedTab] = useQueryParameter('tab')
  const [repository] = useQueryParameter('repository')
  const library = useLibrary(shown)
  const versionCount = library.isQuerying ? undefined : library.value?.versions.length
  const tabs = [
    { id: '', label: 'Overview', Content: LibraryOverview },
    { id: 'versions', label: 'Versions', Content: AllVersions, count: versionCount },
    { id: 'used-by', label: 'Used by', Content: Dependents },
  ]
  const tab = tabs.find(({ id }) => id === selectedTab)
  const currentId = tab?.id ?? ''
  const Content = tab?.Content ?? LibraryOverview
  const links = tabs.map(({ id, label, count }) => {
    const query = queryOf({ tab: id || undefined, repository: repository || undefined })
    return { label, count, href: artifactHref(artifact) + query, isCurrent: id === currentId }
  })
  const reload = () => {
    onChange()
    library.reload()
  }
  const newest = library.value?.newest
  return (
    <Page
      title={artifact.artifactId}
      status={
        <>
          {newest !== undefined && <Badge tone="info">{newest}</Badge>}
          <Badge>from {artifact.repositories.join(', ')}</Badge>
        </>
      }
      crumbs={browseCrumbs(artifact.groupId.split('.'), repository)}
      description={pom.description && <span class="clipped-lines">{pom.description}</span>}
      actions={
        <>
          <ReadingLinks shown={shown} />
          <VersionActions shown={shown} onChange={reload} />
        </>
      }
    >
      <UpstreamNotice library={library} />
      <TabLinks label="Library details" tabs={links} />
      <Content shown={shown} library={library} />
    </Page>
  )
}

function UpstreamNotice({ library }: Pick<Props, 'library'>) {
  const { value, isQuerying, upstreamProblem } = library
  const hasUpstreamVersions = value?.newest !== undefined && upstreamProblem === undefined
  if (isQuerying || hasUpstreamVersions) return null
  return (
    <Caveats
      summary="Newer versions may exist: only cached and used versions are shown."
      notes={[upstreamProblem ?? 'Builds are offered no version list for this library.']}
    />
  )
}

function LibraryOverview({ shown, library }: Props) {
  const [requestedVersion] = useQueryParameter('version')
  const { value, isQuerying } = library
  const preferredVersion = requestedVersion || value?.newest
  const chosen = value?.versions.find(({ version }) => version === preferredVersion)
  const version = chosen?.version ?? shown.version.version
  // The snippet uses the packaging of the highest cached version, even for an uncached version.
  const snippets = dependencySnippets({ ...shown.version, version, pom: shown.pom })
  return (
    <div class="split">
      <div class="stack">
        <Card>
          <Snippets label="Build tool" snippets={snippets} />
          <p class="faint small" role="status">
            {isQuerying ? 'Looking for newer versions…' : describeChoice(version, value)}
          </p>
        </Card>
        <Loaded from={library}>
          {(loaded) => <VersionsInUse shown={shown} library={loaded} />}
        </Loaded>
        <Downloads artifact={shown.name} />
      </div>
      <div class="stack">
        <About shown={shown} title={`About ${shown.version.version}`} />
      </div>
    </div>
  )
}

function describeChoice(version: string, library: Library | undefined): string {
  if (library?.newest === undefined) return ''
  return version === library.newest
    ? `${version} is the newest release that builds get from the repository “${library.repository}”.`
    : `The newest release is ${library.newest}.`
}

function VersionsInUse({
  shown,
  library,
}: {
  readonly shown: ShownArtifact
  readonly library: Library
}) {
  const [repository] = useQueryParameter('repository')
  const query = queryOf({ tab: 'versions', repository: repository || undefined })
  const versions = library.versions.filter(
    ({ version, cached, totalUsedBy }) => cached || totalUsedBy > 0 || version === library.newest,
  )
  const label = 'Newest, cached and used versions'
  return (
    <>
      <IndexingNotice isIndexing={library.isIndexing} />
      <Card
        title={label}
        actions={<Link href={artifactHref(shown.artifact) + query}>All versions</Link>}
      >
        <LibraryVersions label={label} shown={shown} library={library} versions={versions} />
      </Card>
    </>
  )
}

function AllVersions({ shown, library }: Props) {
  return (
    <>
      {library.isQuerying && <p class="faint small">Looking for newer versions…</p>}
      <Loaded from={library}>
        {(loaded) => (
          <Card>
            <LibraryVersions
              label="Versions"
              shown={shown}
              library={loaded}
              versions={loaded.versions}
            />
          </Card>
        )}
      </Loaded>
      <ClaimCard name={shown.name} />
    </>
  )
}

/** Shows, on the page of a cached version, whether it is the library's newest version. */
export function NewestBadge({ shown }: { readonly shown: ShownArtifact }) {
  const [repository] = useQueryParameter('repository')
  const newest = useLibrary(shown).value?.newest
  return (
    <>
      <Badge>cached copy</Badge>
      {newest === shown.version.version && <Badge tone="good">newest</Badge>}
      {newest !== shown.version.version && newest !== undefined && (
        <Link href={artifactHref(shown.artifact, undefined, repository)}>
          <Badge tone="info">newest is {newest}</Badge>
        </Link>
      )}
    </>
  )
}
