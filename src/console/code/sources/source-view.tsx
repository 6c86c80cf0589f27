import { useEffect, useMemo } from 'preact/hooks'
import { useLocationProperty } from 'wouter-preact/use-browser-location'
import type { ArchiveLocation } from '../../../api-types/sources.ts'
import { useLoad } from '../../api/use-load.ts'
import { CopyButton } from '../../components/code.tsx'
import { Empty, Loaded, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { showCount } from '../../format.ts'
import { CodeLine, LINES_MAX, Listing, loadEntry, NO_TEXT } from '../entry-text.tsx'
import { highlightLines } from '../highlight.ts'

type Props = {
  readonly archive: ArchiveLocation
  readonly path: string
  /** The library and version, or the archive. It stays in view with the file's name. */
  readonly origin: string
  readonly warning?: string | undefined
}

/** Shows a file of an archive. `#L12` in the URL marks a line, and `#L12-L20` a range. */
export function SourceView(props: Props) {
  const { archive, path } = props
  const entry = useLoad((signal) => loadEntry(archive, path, signal), [archive, path])
  return (
    <Loaded from={entry}>
      {(loaded) =>
        loaded.kind === 'text' ? (
          <Lines {...props} text={loaded.text} />
        ) : (
          <Empty title={NO_TEXT[loaded.kind]}>Download the archive to open it.</Empty>
        )
      }
    </Loaded>
  )
}

function Lines({ text, path, origin, warning }: Props & { readonly text: string }) {
  const lines = useMemo(() => highlightLines(text, path), [text, path])
  const hash = useLocationProperty(() => location.hash)
  const [, firstText = '0', lastText = firstText] = /^#L(\d+)(?:-L?(\d+))?$/.exec(hash) ?? []
  const first = Number(firstText)
  const last = Number(lastText)
  const firstIndex = Math.max(0, Math.min(first, lines.length) - 1)
  const start = firstIndex - (firstIndex % LINES_MAX)
  const end = start + LINES_MAX

  useEffect(() => {
    document.getElementById(`L${first}`)?.scrollIntoView({ block: 'center', inline: 'start' })
  }, [lines, start])

  const mark = (event: MouseEvent, line: number) => {
    if (event.ctrlKey || event.metaKey) return
    event.preventDefault()
    const range = `#L${Math.min(first, line)}-L${Math.max(first, line)}`
    history.replaceState(null, '', event.shiftKey && first > 0 ? range : `#L${line}`)
  }

  return (
    <Card>
      <div class="file-head">
        <div class="row">
          <h2 class="mono">{path.split('/').at(-1)}</h2>
          <span class="faint small">
            {origin} · {showCount(lines.length, 'line')}
          </span>
        </div>
        <CopyButton text={text} label="the file" />
        {warning && <p class="small">{warning}</p>}
      </div>
      {first > lines.length && (
        <Notice tone="warning">This version of the file has no line {first}.</Notice>
      )}
      {start > 0 && <a href={`#L${start}`}>Earlier lines</a>}
      <Listing>
        {lines.slice(start, end).map((tokens, index) => {
          const line = start + index + 1
          return (
            <div key={line} id={`L${line}`} class={line >= first && line <= last ? 'marked' : ''}>
              <a
                class="line-number"
                href={`#L${line}`}
                tabIndex={-1}
                onClick={(event) => mark(event, line)}
              >
                {line}
              </a>
              <CodeLine tokens={tokens} />
            </div>
          )
        })}
      </Listing>
      {end < lines.length && <a href={`#L${end + 1}`}>Further lines</a>}
    </Card>
  )
}
