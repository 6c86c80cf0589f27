import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { Button } from '../../components/button.tsx'
import { showNumber } from '../../format.ts'
import { treeEntriesOf } from './tree-entries.ts'

type Props = {
  readonly files: readonly string[]
  /** The path of the file that is shown. */
  readonly current: string
  readonly hrefOf: (path: string) => string
}

/** Matches of a filter that are listed, so that typing stays fluent in the largest jars. */
const MATCHES_MAX = 200

/** Shows the files of a sources jar beside the code. A narrow screen has a button for them. */
export function FileTree({ files, current, hrefOf }: Props) {
  const [filter, setFilter] = useState('')
  const [isOpen, setOpen] = useState(false)
  const scroller = useRef<HTMLDivElement>(null)
  const isFiltered = filter !== ''
  const matches = isFiltered ? files.filter((path) => path.toLowerCase().includes(filter)) : files
  const listed = isFiltered ? matches.slice(0, MATCHES_MAX) : files
  useEffect(() => setOpen(false), [current])
  useEffect(() => revealCurrent(scroller.current), [current, isOpen, isFiltered])
  return (
    <nav class={isOpen ? 'file-tree open' : 'file-tree'} aria-label="Files">
      <Button icon="folder" onClick={() => setOpen(!isOpen)}>
        {isOpen ? 'Hide files' : 'Show files'}
      </Button>
      <div class="card">
        <input
          type="search"
          aria-label="Find a file"
          placeholder="Find a file"
          onInput={({ currentTarget }) => setFilter(currentTarget.value.trim().toLowerCase())}
        />
        <div ref={scroller}>
          <Entries key={filter} files={listed} prefix="" tree={{ current, hrefOf, isFiltered }} />
          {matches.length === 0 && <p class="faint">No files found</p>}
          {matches.length > listed.length && (
            <p class="faint">and {showNumber(matches.length - listed.length)} more</p>
          )}
        </div>
      </div>
    </nav>
  )
}

/** Scrolls only the tree. `scrollIntoView` would also move the page away from the marked line. */
function revealCurrent(scroller: HTMLElement | null): void {
  const link = scroller?.querySelector<HTMLElement>('[aria-current]')
  if (!scroller || !link) return
  const top = link.offsetTop - scroller.scrollTop
  const isHidden = top < 0 || top + link.offsetHeight > scroller.clientHeight
  if (isHidden) scroller.scrollTop = link.offsetTop - scroller.clientHeight / 3
}

type EntriesProps = {
  /** The paths below `prefix`, relative to it. */
  readonly files: readonly string[]
  readonly prefix: string
  readonly tree: Omit<Props, 'files'> & { readonly isFiltered: boolean }
}

function Entries({ files, prefix, tree }: EntriesProps) {
  const entries = useMemo(() => treeEntriesOf(files), [files])
  return (
    <ul>
      {entries.map(({ name, below }) => (
        <li key={name}>
          {below ? (
            <Directory name={name} files={below} prefix={prefix + name} tree={tree} />
          ) : (
            <Link
              href={tree.hrefOf(prefix + name)}
              title={name}
              aria-current={prefix + name === tree.current ? 'page' : undefined}
            >
              {name}
            </Link>
          )}
        </li>
      ))}
    </ul>
  )
}

function Directory({ name, files, prefix, tree }: EntriesProps & { readonly name: string }) {
  const hasCurrent = tree.current.startsWith(prefix)
  const [isOpen, setOpen] = useState(hasCurrent || tree.isFiltered)
  useEffect(() => {
    if (hasCurrent) setOpen(true)
  }, [tree.current])
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary title={name}>{name.slice(0, -1)}</summary>
      {isOpen && <Entries files={files} prefix={prefix} tree={tree} />}
    </details>
  )
}
