import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Button } from '../../components/button.tsx'
import { Empty } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showCount, showNumber } from '../../format.ts'
import { mentions } from './mentions.ts'

type Props<Row> = {
  readonly title: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly description?: string
  /** The number of rows with its unit, such as `3 libraries`. */
  readonly count: ComponentChildren
  /** `details` has a name and its details. Phones show those below each other, without titles. */
  readonly layout?: 'details'
}

/** Rows shown at first, so that a long list does not bury the next part. */
const INITIAL_ROWS = 10

/** Renders one part of a comparison, or nothing if it is empty. */
export function ListCard<Row>({ title, description, columns, rows, count, layout }: Props<Row>) {
  const [filter, setFilter] = useState('')
  if (rows.length === 0) return null
  const actions = (
    <>
      <span class="faint">{count}</span>
      {rows.length > INITIAL_ROWS && (
        <input
          type="search"
          class="list-filter"
          placeholder="Filter"
          aria-label={`Filter: ${title}`}
          onInput={({ currentTarget }) => setFilter(currentTarget.value.trim().toLowerCase())}
        />
      )}
    </>
  )
  return (
    <div class={layout && 'with-details'}>
      <Card title={title} actions={actions}>
        {description && <p class="faint">{description}</p>}
        <Table
          label={title}
          columns={columns}
          rows={rows.filter((row) => mentions(row, filter))}
          keyOf={(row) => JSON.stringify(row)}
          empty={<Empty title="Nothing matches" />}
          rowsMax={INITIAL_ROWS}
          isStacked={layout === undefined}
        />
      </Card>
    </div>
  )
}

type ShortListProps<Item> = {
  readonly items: readonly Item[]
  /** The full count, if the server has shortened the list. */
  readonly total?: number
  readonly render: (item: Item) => ComponentChildren
}

/** Items that a cell shows at first, so that one row does not fill the screen. */
const INITIAL_ITEMS = 3

/** Renders a list within a cell. */
export function ShortList<Item>({ items, total = items.length, render }: ShortListProps<Item>) {
  const [isOpen, setOpen] = useState(false)
  const isLong = items.length > INITIAL_ITEMS + 1
  const isFolded = isLong && !isOpen
  return (
    <div class="short-list">
      {(isFolded ? items.slice(0, INITIAL_ITEMS) : items).map(render)}
      {!isFolded && total > items.length && (
        <div class="faint">and {showNumber(total - items.length)} more</div>
      )}
      {isLong && (
        <div class="small">
          <Button kind="link" onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Show fewer' : `and ${showNumber(total - INITIAL_ITEMS)} more`}
          </Button>
        </div>
      )}
    </div>
  )
}

/** Formats the length of a list that the server may have shortened. */
export function showListed(listed: number, total: number, unit: string): string {
  const all = showCount(total, unit)
  return listed < total ? `The first ${showNumber(listed)} of ${all}` : all
}
