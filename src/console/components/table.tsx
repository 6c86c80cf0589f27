import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { showNumber } from '../format.ts'
import { Button } from './button.tsx'
import { useScrollFocus } from './scroll-focus.ts'

export type Column<Row> = {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /**
   * Column type. Both types are right-aligned. The title of an `actions` column is visible only to
   * screen readers.
   */
  readonly kind?: 'number' | 'actions'
  /** Whether the column is hidden on phone-sized screens. */
  readonly isOptional?: boolean
  /** Returns a row's sort key. If set, the column is sortable. */
  readonly sortBy?: (row: Row) => number | string
}

export type TableProps<Row> = {
  /** The table's name for screen readers. */
  readonly label: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  /** Content shown instead of the table when there are no rows. */
  readonly empty?: ComponentChildren
  /** Number of rows shown initially. */
  readonly rowsMax?: number
  /** Whether phones show each row as a vertical list, for tables with no optional columns. */
  readonly isStacked?: boolean
}

/** Number of rows added at a time. Browsers lay out this many without a noticeable pause. */
const PAGE_SIZE = 100

type Order = { readonly title: string; readonly direction: 'ascending' | 'descending' }

export function Table<Row>(props: TableProps<Row>) {
  const { label, columns, rows, keyOf, empty, rowsMax = PAGE_SIZE } = props
  const [order, setOrder] = useState<Order>()
  const [shownMax, setShownMax] = useState(rowsMax)
  const scroller = useScrollFocus<HTMLDivElement>()
  if (rows.length === 0) return <>{empty}</>
  const shownRows = sortRows(rows, columns, order).slice(0, shownMax)
  return (
    <div class={props.isStacked ? 'table stacked' : 'table'} ref={scroller}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <Heading key={column.title} column={column} order={order} onOrder={setOrder} />
            ))}
          </tr>
        </thead>
        <tbody>
          {shownRows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map((column) => (
                <td key={column.title} class={classOf(column)} data-title={column.title}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shownRows.length && (
        <div class="table-foot">
          <Button onClick={() => setShownMax(shownMax + PAGE_SIZE)}>Show more</Button>
          {showNumber(shownRows.length)} of {showNumber(rows.length)}
        </div>
      )}
    </div>
  )
}

type HeadingProps<Row> = {
  readonly column: Column<Row>
  readonly order: Order | undefined
  readonly onOrder: (order: Order) => void
}

function Heading<Row>({ column, order, onOrder }: HeadingProps<Row>) {
  const { title, kind, sortBy } = column
  const current = order?.title === title ? order.direction : undefined
  const nextDirection = current === 'ascending' ? 'descending' : 'ascending'
  return (
    <th scope="col" class={classOf(column)} aria-sort={current}>
      {sortBy === undefined ? (
        <span class={kind === 'actions' ? 'unseen' : undefined}>{title}</span>
      ) : (
        <button type="button" onClick={() => onOrder({ title, direction: nextDirection })}>
          {title}
        </button>
      )}
    </th>
  )
}

function classOf<Row>({ kind, isOptional }: Column<Row>): string {
  return `${kind ?? ''} ${isOptional ? 'optional' : ''}`
}

const COLLATOR = new Intl.Collator('en', { numeric: true })

function sortRows<Row>(rows: readonly Row[], columns: readonly Column<Row>[], order?: Order) {
  const sortBy = columns.find(({ title }) => title === order?.title)?.sortBy
  if (sortBy === undefined) return rows
  const sign = order?.direction === 'descending' ? -1 : 1
  return rows.toSorted((first, second) => {
    const [a, b] = [sortBy(first), sortBy(second)]
    const isNumeric = typeof a === 'number' && typeof b === 'number'
    return sign * (isNumeric ? a - b : COLLATOR.compare(`${a}`, `${b}`))
  })
}
