import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showNumber } from '../../format.ts'

type Props<Row> = {
  readonly title: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  /** The full count, if the server has shortened the list. */
  readonly total?: number
}

/** Rows shown at first, so that a long list does not bury the next part. */
const INITIAL_ROWS = 10

/** Renders one part of a comparison, or nothing if it is empty. */
export function ListCard<Row>({ title, columns, rows, total = rows.length }: Props<Row>) {
  if (total === 0) return null
  return (
    <Card title={title} actions={<Count listed={rows.length} total={total} />}>
      <Table
        label={title}
        columns={columns}
        rows={rows}
        keyOf={(row) => JSON.stringify(row)}
        rowsMax={INITIAL_ROWS}
        isStacked
      />
    </Card>
  )
}

export function Count({ listed, total }: { readonly listed: number; readonly total: number }) {
  return (
    <span class="faint">
      {listed < total && `The first ${showNumber(listed)} of `}
      {showNumber(total)}
    </span>
  )
}
