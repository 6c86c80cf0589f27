import { useEffect } from 'preact/hooks'
import type { Comparison, compareReleases } from '../../../api-types/compare.ts'
import { verdictOf } from '../../../api-types/compare-text.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Caveats } from '../../components/caveats.tsx'
import { Loaded, Notice } from '../../components/feedback.tsx'
import { Page } from '../../components/page.tsx'
import { artifactHref } from '../../developer/links.ts'
import { useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { SignIn } from '../../shell/sign-in.tsx'
import type { SourceVersion } from '../links.ts'
import { useVersions, VersionSelect } from '../version-select.tsx'
import { AddedCard, BreakingCard, DependentsCard } from './api-cards.tsx'
import { DependenciesCard, FindingsCards } from './library-cards.tsx'
import { SourceChanges } from './source-changes.tsx'

/** Compares two versions. The server chooses those that the URL does not name. */
export function ComparePage({ params }: PageProps<'group' | 'artifact'>) {
  const artifact = `${params.group}:${params.artifact}`
  const repository = useQueryParameter('repository')[0] || undefined
  const library = { groupId: params.group, artifactId: params.artifact, repository }
  const [wantedFrom, setFrom] = useQueryParameter('from')
  const [wantedTo, setTo] = useQueryParameter('to')
  const { isAnonymous } = useSession()
  const versions = useVersions(artifact, repository)
  const request = { artifact, repository, from: wantedFrom || undefined, to: wantedTo || undefined }
  const compared = useLoad(
    (signal) => callRepository<typeof compareReleases>('compare', request, signal),
    [request],
  )
  const choose = (older: string, newer: string) => {
    setFrom(older)
    setTo(newer)
  }
  // Before an upgrade, no older version may be stored. The page then shows that upgrade.
  const hasNoOlder = compared.problem?.status === 404 && !wantedFrom && versions.includes(wantedTo)
  const [newest, previous] = versions
  useEffect(() => {
    if (hasNoOlder && newest && previous) choose(wantedTo === newest ? previous : wantedTo, newest)
  }, [hasNoOlder, newest, previous])
  if (isAnonymous && compared.problem && versions.length === 0) return <SignIn />

  const { from = wantedFrom, to = wantedTo } = compared.value ?? {}
  return (
    <Page
      title={`Compare ${params.artifact}`}
      crumbs={[{ label: artifact, href: artifactHref(library, undefined, repository) }]}
      actions={
        <>
          <VersionSelect
            label="From"
            versions={versions}
            value={from}
            onChange={(version) => choose(version, to || (newest ?? version))}
          />
          <VersionSelect
            label="To"
            versions={versions}
            value={to}
            onChange={(version) => choose(from, version)}
          />
        </>
      }
    >
      <Loaded from={compared}>
        {(comparison) => (
          <Result
            comparison={comparison}
            old={{ ...library, version: from }}
            now={{ ...library, version: to }}
          />
        )}
      </Loaded>
    </Page>
  )
}

type ResultProps = {
  readonly comparison: Comparison
  readonly old: SourceVersion
  readonly now: SourceVersion
}

function Result({ comparison, old, now }: ResultProps) {
  const { api, dependents, dependencies, findings, sources, notChecked } = comparison
  const { tone, headline, details } = verdictOf(comparison)
  const missing = Object.entries({ classes: api, dependencies, findings, sources })
    .filter(([, part]) => part === undefined)
    .map(([name]) => name)
  return (
    <>
      <div class="stack tight">
        <Notice tone={tone}>
          <p>
            <strong>{headline}</strong> {details.join(' ')}
          </p>
        </Notice>
        <Caveats
          summary={`Not checked: ${[...missing, 'reflection'].join(', ')} and more.`}
          notes={notChecked}
        />
      </div>
      {api && <BreakingCard api={api} version={sources && old} />}
      {dependents && <DependentsCard releases={dependents.releases} />}
      {findings && <FindingsCards findings={findings} />}
      {dependencies && <DependenciesCard changes={dependencies} />}
      {api && <AddedCard api={api} version={sources && now} />}
      {sources && <SourceChanges sources={sources} old={old} now={now} />}
    </>
  )
}
