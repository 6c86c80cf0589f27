import { useEffect } from 'preact/hooks'
import type { Comparison } from '../../../api-types/compare.ts'
import { LIMITS_PAGE, verdictOf } from '../../../api-types/compare-text.ts'
import { formatGa } from '../../../maven/model/coordinates.ts'
import { useSession } from '../../api/session.ts'
import { Caveats } from '../../components/caveats.tsx'
import { Loaded, Notice } from '../../components/feedback.tsx'
import { Page } from '../../components/page.tsx'
import { artifactHref } from '../../developer/links.ts'
import { showCount } from '../../format.ts'
import { CONSOLE_PATH, useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { SignIn } from '../../shell/sign-in.tsx'
import { IN_USE, type SourceVersion } from '../links.ts'
import { useVersions, VersionSelect } from '../version-select.tsx'
import { AddedCard, BreakingCards } from './api-cards.tsx'
import { DependentsCards } from './dependents-cards.tsx'
import { DependenciesCard, FindingsCards } from './library-cards.tsx'
import { SourceChanges } from './source-changes.tsx'
import { Progress, useComparison } from './use-comparison.tsx'

/** Compares two versions. The server chooses those that the URL does not name. */
export function ComparePage({ params }: PageProps<'group' | 'artifact'>) {
  const artifact = formatGa({ groupId: params.group, artifactId: params.artifact })
  const repository = useQueryParameter('repository')[0] || undefined
  const library = { groupId: params.group, artifactId: params.artifact, repository }
  const [wantedFrom, setFrom] = useQueryParameter('from')
  const [wantedTo, setTo] = useQueryParameter('to')
  const [others] = useQueryParameter('with')
  const { isAnonymous } = useSession()
  const versions = useVersions(artifact, repository)
  const isFromUsed = wantedFrom === IN_USE
  const { compared, progress } = useComparison({
    artifact,
    repository,
    from: isFromUsed ? undefined : wantedFrom || undefined,
    to: wantedTo || undefined,
    fromUsed: isFromUsed || undefined,
    with: isFromUsed && others ? others.split(',') : undefined,
  })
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
  const chosenFrom = isFromUsed ? IN_USE : from
  return (
    <Page
      title={`Compare ${params.artifact}`}
      crumbs={[{ label: artifact, href: artifactHref(library, undefined, repository) }]}
      actions={
        <>
          <VersionSelect
            label="From"
            versions={[IN_USE, ...versions]}
            value={chosenFrom}
            onChange={(version) => choose(version, to || (newest ?? version))}
          />
          <VersionSelect
            label="To"
            versions={versions}
            value={to}
            onChange={(version) => choose(chosenFrom, version)}
          />
        </>
      }
    >
      {progress ? (
        <Progress of={progress} />
      ) : (
        <Loaded from={compared}>
          {(comparison) => (
            <Result
              comparison={comparison}
              old={{ ...library, version: from }}
              now={{ ...library, version: to }}
            />
          )}
        </Loaded>
      )}
    </Page>
  )
}

type ResultProps = {
  readonly comparison: Comparison
  readonly old: SourceVersion
  readonly now: SourceVersion
}

function Result({ comparison, old, now }: ResultProps) {
  const { api, dependents, managed, dependencies, findings, sources, notChecked } = comparison
  const { tone, headline, details } = verdictOf(comparison)
  return (
    <>
      <div class="stack tight">
        <Notice tone={tone}>
          <p class="verdict">{headline}</p>
          {details.length > 0 && <p class="anywhere">{details.join(' ')}</p>}
          {comparison.with && (
            <p class="anywhere">Upgraded together with {comparison.with.join(', ')}.</p>
          )}
        </Notice>
        <Caveats notes={notChecked}>Not checked: {showCount(notChecked.length, 'item')}</Caveats>
        <p class="small">
          <a href={`${CONSOLE_PATH}/${LIMITS_PAGE}`}>Limits of this check</a>
        </p>
      </div>
      {dependents && <DependentsCards dependents={dependents} />}
      {comparison.isFromUsed && old.version !== now.version && (
        <p class="faint">The changes below are from {old.version}.</p>
      )}
      {managed && <DependenciesCard title="Managed versions" changes={managed} />}
      {api && <BreakingCards api={api} version={sources && old} />}
      {findings && <FindingsCards findings={findings} />}
      {dependencies && <DependenciesCard title="Changed dependencies" changes={dependencies} />}
      {api && <AddedCard api={api} version={sources && now} />}
      {sources && <SourceChanges sources={sources} old={old} now={now} />}
    </>
  )
}
