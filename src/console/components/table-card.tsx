import { Card } from './page.tsx'
import { Table, type TableProps } from './table.tsx'

type Props<Row> = Pick<TableProps<Row>, 'columns' | 'rows' | 'keyOf' | 'rowsMax'> & {
  readonly title: string
  /** The table's name for screen readers. The default is the title. */
  readonly label?: string
}

/** Renders a table in a card, or nothing if there are no rows. */
export function TableCard<Row>({ title, label = title, ...table }: Props<Row>) {
  if (table.rows.length === 0) return null
  return (
    <Card title={title}>
      <Table label={label} {...table} isStacked />
    </Card>
  )
}
