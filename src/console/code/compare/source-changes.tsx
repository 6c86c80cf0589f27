/** Lists the changed source files. A file's diff is loaded and computed when it is opened. */
import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { Comparison, SourceChange } from '../../../api-types/compare.ts'
import type { EntryText } from '../../../api-types/sources.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Field } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { CodeLine, LINES_MAX, Listing, loadEntry, NO_TEXT } from '../entry-text.tsx'
import { type SourceVersion, sourceHref } from '../links.ts'
import { type DiffRow, diffRows } from './diff-rows.ts'
import { showListed } from './list-card.tsx'

type Props = {
  readonly sources: NonNullable<Comparison['sources']>
  readonly old: SourceVersion
  readonly now: SourceVersion
}

type FileProps = Props & { readonly file: SourceChange }

/** A change of up to this many files is shown without a click. */
const OPEN_FILES_MAX = 10

const FILES_PER_PAGE = 50

const TONES = { removed: 'bad', changed: 'neutral', added: 'good' } as const

export function SourceChanges(props: Props) {
  const { files, total } = props.sources
  const [filter, setFilter] = useState('')
  const [shownMax, setShownMax] = useState(FILES_PER_PAGE)
  if (total === 0) return <p class="faint">The sources are identical.</p>
  const matches = files.filter(({ path }) => path.toLowerCase().includes(filter))
  return (
    <Card
      title="Changed sources"
      actions={<span class="faint">{showListed(files.length, total, 'file')}</span>}
    >
      {total > OPEN_FILES_MAX && (
        <Field
          label="Find a file"
          name="filter"
          type="search"
          onInput={({ currentTarget }) => setFilter(currentTarget.value.trim().toLowerCase())}
        />
      )}
      {matches.length === 0 && <Empty title="No files found" />}
      {matches.slice(0, shownMax).map((file) => (
        <ChangedFile key={file.path} {...props} file={file} />
      ))}
      {matches.length > shownMax && (
        <div>
          <Button onClick={() => setShownMax(shownMax + FILES_PER_PAGE)}>Show more</Button>
        </div>
      )}
    </Card>
  )
}

function ChangedFile(props: FileProps) {
  const { path, kind } = props.file
  const [isOpen, setOpen] = useState(props.sources.total <= OPEN_FILES_MAX)
  return (
    <details
      class="fold"
      open={isOpen}
      onToggle={({ currentTarget }) => setOpen(currentTarget.open)}
    >
      <summary>
        <span class="mono anywhere">{path}</span> <Badge tone={TONES[kind]}>{kind}</Badge>
      </summary>
      {isOpen && <FileDiff {...props} />}
    </details>
  )
}

const NO_FILE: EntryText = { kind: 'text', text: '' }

/** Returns the hunks, or the reason why there are none to show. */
async function loadHunks(
  { sources: { from, to }, file: { path, kind } }: FileProps,
  signal: AbortSignal,
) {
  const [before, after] = await Promise.all([
    from && kind !== 'added' ? loadEntry(from, path, signal) : NO_FILE,
    to && kind !== 'removed' ? loadEntry(to, path, signal) : NO_FILE,
  ])
  if (before.kind !== 'text') return NO_TEXT[before.kind]
  if (after.kind !== 'text') return NO_TEXT[after.kind]
  if (before.text === after.text) {
    return kind === 'changed'
      ? 'Only the encoding or the line endings differ'
      : 'This file is empty'
  }
  const hunks = diffRows(before.text, after.text, path)
  return hunks && hunks.flat().length <= LINES_MAX
    ? hunks
    : 'This file has too many changes to show'
}

function FileDiff(props: FileProps) {
  const oldHref = sourceHref(props.old, props.file.path)
  const newHref = sourceHref(props.now, props.file.path)
  const loaded = useLoad((signal) => loadHunks(props, signal), [oldHref, newHref])
  const renderRow = (row: DiffRow) => (
    <div key={`${row.oldLine} ${row.newLine}`} class={styleOf(row)}>
      <LineLink file={oldHref} line={row.oldLine} />
      <LineLink file={newHref} line={row.newLine} />
      <CodeLine tokens={row.tokens} />
    </div>
  )
  return (
    <Loaded from={loaded}>
      {(hunks) =>
        typeof hunks === 'string' ? (
          <p class="faint">{hunks}.</p>
        ) : (
          <Listing>
            {hunks.map((rows, index) => [index > 0 && <hr />, rows.map(renderRow)])}
          </Listing>
        )
      }
    </Loaded>
  )
}

function styleOf({ oldLine, newLine }: DiffRow): string {
  if (oldLine === undefined) return 'line-added'
  return newLine === undefined ? 'line-removed' : ''
}

function LineLink({ file, line }: { readonly file: string; readonly line: number | undefined }) {
  if (line === undefined) return <span class="line-number" />
  return (
    <Link class="line-number" href={`${file}#L${line}`} tabIndex={-1}>
      {line}
    </Link>
  )
}
