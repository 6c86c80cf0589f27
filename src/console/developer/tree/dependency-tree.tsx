/** The tab that shows a version's dependencies as a tree. */
import { useState } from 'preact/hooks'
import type { getDependencyTree, TreeEntry } from '../../../api-types/dependency-tree.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Caveats } from '../../components/caveats.tsx'
import { Notice, Spinner } from '../../components/feedback.tsx'
import { Field } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { showNumber } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
import type { ShownArtifact } from '../artifact/shown-artifact.ts'
import { NoDependencies } from './no-dependencies.tsx'
import { TreeLine } from './tree-line.tsx'
import { type Folding, visibleRows } from './tree-rows.ts'

/** Rows added at a time. Browsers lay out this many between two keystrokes. */
const PAGE_SIZE = 300

const UNTOUCHED: Folding = { single: new Map() }

export function Dependencies({ shown }: { readonly shown: ShownArtifact }) {
  const input = { artifact: shown.name, version: shown.version.version }
  const { value, problem } = useLoad(
    (signal) => callRepository<typeof getDependencyTree>('dependency-tree', input, signal),
    [input],
  )
  if (problem !== undefined) {
    const direct = shown.pom.dependencies.map((it) => ({
      ...it,
      depth: 0,
      version: it.version ?? '',
    }))
    return (
      <>
        <Notice tone="warning">
          Only direct dependencies are shown, without findings. {shown.pom.problem} {problem.detail}{' '}
          {problem.next}
        </Notice>
        {direct.length > 0 && <Tree entries={direct} />}
      </>
    )
  }
  if (value === undefined) return <Spinner />
  const { entries, gaps, isMaven4 } = value
  return (
    <>
      <div>
        {entries.length === 0 ? (
          <NoDependencies shown={shown} isComplete={gaps.length === 0} />
        ) : (
          <p class="verdict">
            {describeCounts(entries)}.{isMaven4 && ' Resolved as Maven 4 does.'}
          </p>
        )}
        <Caveats
          summary="This tree is incomplete, and builds may get other versions."
          notes={gaps}
        />
      </div>
      {entries.length > 0 && <Tree entries={entries} />}
    </>
  )
}

function describeCounts(entries: readonly TreeEntry[]): string {
  const used = entries.filter(({ omittedFor }) => omittedFor === undefined)
  const count = (mark: keyof TreeEntry, text: string) => {
    const { length } = used.filter((entry) => entry[mark])
    return length === 0 ? [] : [`${showNumber(length)} ${text}`]
  }
  return [
    showCount(used.length, 'library', 'libraries'),
    `${showNumber(used.filter(({ depth }) => depth === 0).length)} direct`,
    ...count('findings', 'with findings'),
    ...count('lowerThan', 'lower than requested'),
    ...count('gap', 'with unknown dependencies'),
  ].join(', ')
}

function Tree({ entries }: { readonly entries: readonly TreeEntry[] }) {
  const [filter, setFilter] = useQueryParameter('filter')
  const [folding, setFolding] = useState(UNTOUCHED)
  const [shownMax, setShownMax] = useState(PAGE_SIZE)
  const rows = visibleRows(entries, filter, folding)
  const changeFilter = (text: string) => {
    setFolding(UNTOUCHED)
    setShownMax(PAGE_SIZE)
    setFilter(text)
  }
  return (
    <Card>
      <div class="filter-bar">
        <Field
          name="filter"
          label="Filter by name"
          type="search"
          value={filter}
          onInput={({ currentTarget }) => changeFilter(currentTarget.value)}
        />
        <div class="row">
          <Button onClick={() => setFolding({ ...UNTOUCHED, all: true })}>Expand all</Button>
          <Button onClick={() => setFolding({ ...UNTOUCHED, all: false })}>Collapse all</Button>
        </div>
      </div>
      <ul class="dependency-tree" aria-label="Dependency tree">
        {rows.slice(0, shownMax).map((row) => (
          <TreeLine
            key={row.index}
            {...row}
            onToggle={() =>
              setFolding({
                ...folding,
                single: new Map(folding.single).set(row.index, !row.isOpen),
              })
            }
          />
        ))}
      </ul>
      {rows.length === 0 && <p>No library in this tree has such a name.</p>}
      {rows.length > shownMax && (
        <div class="row faint">
          <Button onClick={() => setShownMax(shownMax + PAGE_SIZE)}>Show more</Button>
          {showNumber(shownMax)} of {showNumber(rows.length)}
        </div>
      )}
    </Card>
  )
}
