import { useEffect, useRef } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { QUERY_LENGTH_MAX } from '../../api-types/catalog.ts'
import { Icon } from '../components/icon.tsx'
import { href, useQueryParameter } from '../location.ts'
import { isTrace, openTrace } from './pasted-trace.ts'

/**
 * The API's query length limit. Importing it would add the API's schemas to the bundle, so it is
 * copied, and the type annotation keeps the two values equal.
 */
const QUERY_MAX: typeof QUERY_LENGTH_MAX = 4_096

/** Takes a trace from the clipboard, because the field would join its lines. */
function openPastedTrace(event: ClipboardEvent): void {
  const text = event.clipboardData?.getData('text/plain') ?? ''
  if (!isTrace(text)) return
  event.preventDefault()
  openTrace(text)
}

/** Renders the search box on every page. Typing shows the results, and `/` focuses the box. */
export function SearchBox() {
  const [path, navigate] = useLocation()
  const [query, setQuery] = useQueryParameter('q')
  const input = useRef<HTMLInputElement>(null)
  const isSearching = path === '/search'

  const search = (field: HTMLInputElement) => {
    const text = field.value.slice(0, QUERY_MAX).toWellFormed()
    if (isTrace(field.value)) {
      openTrace(field.value)
      field.value = ''
    } else if (isSearching) setQuery(text)
    else navigate(href`/search?q=${text}`)
  }

  useEffect(() => {
    const focusOnSlash = (event: KeyboardEvent) => {
      const isTyping = (event.target as Element).closest('input, textarea, select, dialog')
      const isShortcut = event.key === '/' && !event.ctrlKey && !event.metaKey
      if (!isShortcut || isTyping) return
      event.preventDefault()
      input.current?.focus()
      input.current?.select()
    }
    addEventListener('keydown', focusOnSlash)
    return () => removeEventListener('keydown', focusOnSlash)
  }, [])

  const focusFirstResult = (event: KeyboardEvent) => {
    const first = document.querySelector<HTMLElement>('[data-result]')
    const movesToResults = event.key === 'ArrowDown' || event.key === 'Enter'
    if (first === null || !movesToResults) return
    event.preventDefault()
    first.focus()
  }

  return (
    <search class="search-box">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label="Search artifacts"
        placeholder="Search by name, coordinates, class, checksum, CVE or stack trace"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={isSearching ? query : ''}
        onPaste={openPastedTrace}
        onInput={({ currentTarget }) => search(currentTarget)}
        onKeyDown={focusFirstResult}
      />
      <kbd>/</kbd>
    </search>
  )
}
