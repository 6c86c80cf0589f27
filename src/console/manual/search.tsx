/** The manual's search box. It downloads the text of all pages on the first keystroke. */
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { indexSections, type Section } from './search-index.ts'

type Index = {
  /** The search function. It is missing while the index loads, or if loading failed. */
  readonly search?: (query: string) => Section[]
  /** The text to show when there are no results. */
  readonly emptyMessage: string
}

async function loadIndex(): Promise<Index> {
  try {
    const response = await fetch('sections.json')
    const search = indexSections(await response.json())
    return { search, emptyMessage: 'No results. Try fewer words.' }
  } catch {
    return { emptyMessage: 'The search index could not be loaded. Reload the page.' }
  }
}

function SearchBox() {
  const [query, setQuery] = useState('')
  const [index, setIndex] = useState<Index>({ emptyMessage: 'Loading…' })
  const isOpen = query.trim() !== ''
  useEffect(() => {
    if (isOpen && index.search === undefined) void loadIndex().then(setIndex)
  }, [isOpen])
  const results = index.search?.(query) ?? []
  const openFirst = () => {
    if (results[0] === undefined) return
    location.assign(results[0].href)
    setQuery('')
  }
  return (
    <>
      <input
        type="search"
        aria-label="Search the manual"
        placeholder="Search the manual"
        value={query}
        onInput={(event) => setQuery(event.currentTarget.value)}
        onKeyDown={(event) => event.key === 'Enter' && openFirst()}
      />
      {isOpen && (
        <section class="results" aria-label="Search results">
          {results.length === 0 && <p role="status">{index.emptyMessage}</p>}
          {results.map(({ href, page, heading, text }) => (
            <a key={href} href={href} onClick={() => setQuery('')}>
              <strong>{page === heading ? page : `${page} › ${heading}`}</strong>
              <span class="faint">{text}</span>
            </a>
          ))}
        </section>
      )}
    </>
  )
}

const container = document.querySelector('search')
if (container !== null) render(<SearchBox />, container)
