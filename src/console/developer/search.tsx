import { useEffect, useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { advisoryIdIn } from '../../api-types/advisories-text.ts'
import type { findArtifacts, SearchResponse } from '../../api-types/catalog.ts'
import { callRepository } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { classHref } from '../code/links.ts'
import { Button } from '../components/button.tsx'
import { Empty, Loaded } from '../components/feedback.tsx'
import { Card, Page } from '../components/page.tsx'
import { showCount } from '../format.ts'
import { useQueryParameter } from '../location.ts'
import { isTrace, openTrace } from '../shell/pasted-trace.ts'
import { AdvisoryPage } from './advisories/advisory-page.tsx'
import { HitList } from './hit-list.tsx'
import { IndexingNotice } from './marks.tsx'
import { RepositoryFilter } from './repositories.tsx'
import { WhyForSearch } from './why/why-card.tsx'

/** Debounce delay. Keystrokes within this interval cause a single request. */
const DEBOUNCE_MS = 60

/** Number of hits shown initially. */
const INITIAL_HITS = 30

/** The API's maximum number of hits. */
const HITS_MAX = 200

export function Search() {
  const q = useQueryParameter('q')[0].trim()
  // A link, or a browser's search shortcut, may have a trace in its query.
  useEffect(() => {
    if (isTrace(q)) openTrace(q, { replace: true })
  }, [q])
  if (isTrace(q)) return null
  const advisory = advisoryIdIn(q)
  return advisory === undefined ? (
    <ArtifactSearch q={q} />
  ) : (
    <AdvisoryPage params={{ name: advisory }} />
  )
}

function ArtifactSearch({ q }: { readonly q: string }) {
  const repository = useQueryParameter('repository')[0] || undefined
  const [expandedQuery, setExpandedQuery] = useState<string>()
  const limit = expandedQuery === q ? HITS_MAX : INITIAL_HITS
  const results = useLoad(
    async (signal) => {
      await new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS))
      const response = await callRepository<typeof findArtifacts>(
        'find',
        { q, repository, limit },
        signal,
      )
      return { ...response, q, limit }
    },
    [q, repository, limit],
    { keepsPrevious: true },
  )
  return (
    <Page
      title="Search"
      description={
        <span role="status">
          {results.value ? describeResults(results.value, results.value.q) : 'Searching…'}
        </span>
      }
      actions={<RepositoryFilter />}
    >
      <Loaded from={results}>
        {(response) => (
          <>
            <IndexingNotice isIndexing={response.isIndexing} />
            <WhyForSearch
              query={response.q}
              repository={repository}
              hasHits={response.hits.length > 0}
              onChange={results.reload}
            />
            <Card>
              {response.hits.length > 0 ? (
                <HitList hits={response.hits} />
              ) : (
                <NoHits kind={response.kind} q={response.q} />
              )}
            </Card>
            {response.hasMore && (
              <div class="faint">
                {response.limit === HITS_MAX ? (
                  'There are more results. Add a word to narrow the search.'
                ) : (
                  <Button onClick={() => setExpandedQuery(q)}>Show more</Button>
                )}
              </div>
            )}
          </>
        )}
      </Loaded>
    </Page>
  )
}

const QUERY_KIND_SUFFIXES = {
  words: '',
  coordinates: ' by coordinates',
  checksum: ' by checksum',
  class: ' by class name',
}

function describeResults({ hits, hasMore, kind }: SearchResponse, q: string): string {
  if (q === '') return 'The most recently updated artifacts'
  const prefix = hasMore ? 'More than ' : ''
  return `${prefix}${showCount(hits.length, 'artifact')} found${QUERY_KIND_SUFFIXES[kind]}`
}

function NoHits({ kind, q }: Pick<SearchResponse, 'kind'> & { readonly q: string }) {
  if (kind === 'checksum') return <Empty title="No files match this checksum" />
  const className = kind === 'class' && /(?:[a-z]\w*\.)+[A-Z]\w*(?=;?$)/.exec(q)?.[0]
  const lookUp = className && (
    <Link href={classHref(className)} data-result>
      Look for this class in cached libraries
    </Link>
  )
  return (
    <Empty title="Nothing found" action={lookUp}>
      Try fewer words, paste a dependency from a build file, or <Link href="/browse">browse</Link>.
      Upstream artifacts appear once a build has used them. Class search covers only jars that were
      deployed here.
    </Empty>
  )
}
