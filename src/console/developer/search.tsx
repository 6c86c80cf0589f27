import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { advisoryIdIn } from '../../api-types/advisories-text.ts'
import type { findArtifacts, SearchAnswer } from '../../api-types/catalog.ts'
import { callRepository } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { Button } from '../components/button.tsx'
import { Empty, Loaded } from '../components/feedback.tsx'
import { Card, Page } from '../components/page.tsx'
import { showCount } from '../format.ts'
import { useQueryParameter } from '../location.ts'
import { AdvisoryPage } from './advisories/advisory-page.tsx'
import { HitList } from './hit-list.tsx'
import { IndexingNotice } from './marks.tsx'
import { RepositoryFilter } from './repositories.tsx'
import { WhyForSearch } from './why/why-card.tsx'

/** Keys that follow each other faster than this cause one request. */
const TYPING_PAUSE_MS = 60

/** How many hits are shown at first, and the most that the API gives. */
const HITS_FIRST = 30
const HITS_MAX = 200

export function Search() {
  const q = useQueryParameter('q')[0].trim()
  const advisory = advisoryIdIn(q)
  return advisory === undefined ? (
    <ArtifactSearch q={q} />
  ) : (
    <AdvisoryPage params={{ name: advisory }} />
  )
}

function ArtifactSearch({ q }: { readonly q: string }) {
  const repository = useQueryParameter('repository')[0] || undefined
  const [widened, widen] = useState<string>()
  const limit = widened === q ? HITS_MAX : HITS_FIRST
  const found = useLoad(
    async (signal) => {
      await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS))
      const answer = await callRepository<typeof findArtifacts>(
        'find',
        { q, repository, limit },
        signal,
      )
      return { ...answer, q, limit }
    },
    [q, repository, limit],
    { keepsPrevious: true },
  )
  return (
    <Page
      title="Search"
      description={
        <span role="status">
          {found.value ? summaryOf(found.value, found.value.q) : 'Searching…'}
        </span>
      }
      actions={<RepositoryFilter />}
    >
      <Loaded from={found}>
        {(answer) => (
          <>
            <IndexingNotice isIndexing={answer.isIndexing} />
            <WhyForSearch
              query={answer.q}
              repository={repository}
              hasHits={answer.hits.length > 0}
              onChange={found.reload}
            />
            <Card>
              {answer.hits.length > 0 ? (
                <HitList hits={answer.hits} />
              ) : (
                <NoHits kind={answer.kind} />
              )}
            </Card>
            {answer.hasMore && (
              <div class="faint">
                {answer.limit === HITS_MAX ? (
                  'There are more results. Add a word to narrow the search.'
                ) : (
                  <Button onClick={() => widen(q)}>Show more</Button>
                )}
              </div>
            )}
          </>
        )}
      </Loaded>
    </Page>
  )
}

const READ_AS = {
  words: '',
  coordinates: ' by coordinates',
  checksum: ' by checksum',
  class: ' by class name',
}

function summaryOf({ hits, hasMore, kind }: SearchAnswer, q: string): string {
  if (q === '') return 'The most recently updated artifacts'
  return `${hasMore ? 'More than ' : ''}${showCount(hits.length, 'artifact')} found${READ_AS[kind]}`
}

function NoHits({ kind }: Pick<SearchAnswer, 'kind'>) {
  if (kind === 'checksum') return <Empty title="No files match this checksum" />
  return (
    <Empty title="Nothing found">
      Try fewer words, paste a dependency from a build file, or <Link href="/browse">browse</Link>.
      Upstream artifacts appear once a build has used them. Class search covers only jars that were
      deployed here.
    </Empty>
  )
}
