/** Chooses the rows of a dependency tree that are visible. */
import type { TreeEntry } from '../../../api-types/dependency-tree.ts'
import { formatGav } from '../../../maven/model/coordinates.ts'

export type TreeRow = {
  readonly index: number
  readonly entry: TreeEntry
  readonly isMatch: boolean
  /** Undefined if the entry has no children. */
  readonly isOpen: boolean | undefined
}

export type Folding = {
  /** Whether everything was expanded or collapsed. */
  readonly all?: boolean
  /** The entries that were opened or closed after that, by index. */
  readonly single: ReadonlyMap<number, boolean>
}

/** A tree of about a screen starts expanded. A larger one shows the paths to its marks. */
const EXPANDED_ENTRIES_MAX = 30

/** With a filter, returns the matches and their ancestors, and what was opened below a match. */
export function visibleRows(
  entries: readonly TreeEntry[],
  filter: string,
  folding: Folding,
): TreeRow[] {
  const text = filter.trim().toLowerCase()
  const matches = (entry: TreeEntry) => text !== '' && formatGav(entry).toLowerCase().includes(text)
  const isNotable = ({ findings, lowerThan, blocked, gap }: TreeEntry) =>
    entries.length <= EXPANDED_ENTRIES_MAX || Boolean(findings || lowerThan || blocked || gap)
  const ancestors = ancestorsOf(entries, text === '' ? isNotable : matches)
  const rows: TreeRow[] = []
  // Which children are shown at each depth of the current path.
  const shown: ('all' | 'paths' | 'none')[] = [text === '' ? 'all' : 'paths']
  for (const [index, entry] of entries.entries()) {
    const { depth } = entry
    const isMatch = matches(entry)
    const isAncestor = ancestors.has(index)
    const isShown = shown[depth] === 'all' || (shown[depth] === 'paths' && (isMatch || isAncestor))
    shown[depth + 1] = 'none'
    if (!isShown) continue
    const isOpen = folding.single.get(index) ?? folding.all ?? isAncestor
    if (isOpen) shown[depth + 1] = text !== '' && isAncestor ? 'paths' : 'all'
    const hasChildren = entries[index + 1]?.depth === depth + 1
    rows.push({ index, entry, isMatch, isOpen: hasChildren ? isOpen : undefined })
  }
  return rows
}

/** Returns the indexes of the entries that have a wanted entry below them. */
function ancestorsOf(entries: readonly TreeEntry[], isWanted: (entry: TreeEntry) => boolean) {
  const ancestors = new Set<number>()
  let wantedDepth = 0
  for (const [index, entry] of [...entries.entries()].reverse()) {
    if (entry.depth < wantedDepth) ancestors.add(index)
    if (entry.depth < wantedDepth || isWanted(entry)) wantedDepth = entry.depth
  }
  return ancestors
}
