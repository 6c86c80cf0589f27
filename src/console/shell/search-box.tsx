import { useEffect, useRef } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import { Icon } from '../components/icon.tsx'
import { href, useQueryParameter } from '../location.ts'

/** The search of every page. Typing shows the results; `/` moves the keyboard here. */
export function SearchBox() {
  const [path, navigate] = useLocation()
  const [query] = useQueryParameter('q')
  const input = useRef<HTMLInputElement>(null)
  const isSearching = path === '/search'

  useEffect(() => {
    const focusOnSlash = (event: KeyboardEvent) => {
      const isTyping = (event.target as Element).closest('input, textarea, select, dialog')
      if (event.key !== '/' || event.ctrlKey || event.metaKey || isTyping) return
      event.preventDefault()
      input.current?.focus()
      input.current?.select()
    }
    addEventListener('keydown', focusOnSlash)
    return () => removeEventListener('keydown', focusOnSlash)
  }, [])

  const enterResults = (event: KeyboardEvent) => {
    const first = document.querySelector<HTMLElement>('[data-result]')
    if (first === null || (event.key !== 'ArrowDown' && event.key !== 'Enter')) return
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
        placeholder="Search by name, coordinates, class or checksum"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={isSearching ? query : ''}
        onInput={({ currentTarget: { value } }) =>
          navigate(href`/search?q=${value.toWellFormed()}`, { replace: isSearching })
        }
        onKeyDown={enterResults}
      />
      <kbd>/</kbd>
    </search>
  )
}
