/** Loads and renders the text of an archive's entry, for the viewer and for diffs. */
import type { ComponentChildren } from 'preact'
import type { ArchiveLocation, getArchiveEntry } from '../../api-types/sources.ts'
import { callRepository } from '../api/client.ts'
import { useScrollFocus } from '../components/scroll-focus.ts'
import type { Token } from './highlight.ts'

export const NO_TEXT = {
  binary: 'This file is binary',
  'too-large': 'This file is too large to show',
  damaged: 'This file is damaged or encrypted',
}

/** Lines shown at a time. Browsers lay out this many in about a second. */
export const LINES_MAX = 10_000

export function loadEntry(archive: ArchiveLocation, entry: string, signal: AbortSignal) {
  return callRepository<typeof getArchiveEntry>('archive-entry', { ...archive, entry }, signal)
}

export function Listing({ children }: { readonly children: ComponentChildren }) {
  const scroller = useScrollFocus<HTMLDivElement>()
  return (
    <div class="listing mono" ref={scroller}>
      <div>{children}</div>
    </div>
  )
}

export function CodeLine({ tokens = [] }: { readonly tokens: readonly Token[] | undefined }) {
  return (
    <code>
      {tokens.map(({ text, style }) => (style ? <span class={style}>{text}</span> : text))}
      {'\n'}
    </code>
  )
}
