import type { ComponentChildren } from 'preact'
import type { PanelField, PanelView } from '../../../slice/service/index.ts'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { Empty, Notice } from '../../components/feedback.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showBytes, showDuration, showNumber } from '../../format.ts'
import { Figures } from '../components/figures.tsx'
import { SilentNodes } from '../components/silent-nodes.tsx'
import { belongsTo, inputAt, rowsAt, textOf, valueAt } from './panel-values.ts'

type AnswerProps = {
  readonly label: string
  readonly view: PanelView
  readonly answer: unknown
  /** If set, only this blueprint's rows are shown, without figures. */
  readonly blueprint?: string | undefined
  readonly actionsOf?: ((row: unknown) => ComponentChildren) | undefined
  /** If set, each row that has an `opens` field links its first cell to this callback. */
  readonly onOpen?: (input: object) => void
}

type Row = { readonly key: string; readonly value: unknown }

/** Renders an admin method's response as figures and a table. */
export function PanelAnswer({ label, view, answer, blueprint, actionsOf, onOpen }: AnswerProps) {
  const { figures = [], columns = [] } = view
  const missing = view.missing === undefined ? [] : rowsAt(answer, view.missing).map(textOf)
  const empty = missing.length > 0 ? 'Currently unavailable.' : (view.empty ?? 'Nothing yet.')
  // The first sentence becomes the title of the empty state, and the rest its body.
  const [, emptyTitle = empty, advice] = /^(.*?)\.(?:\s+(.*))?$/s.exec(empty) ?? []
  const warnings =
    blueprint === undefined ? rowsAt(answer, 'warnings').filter((it) => typeof it === 'string') : []
  const allRows = view.rows === undefined ? [] : rowsAt(answer, view.rows)
  const values = allRows.filter((row) => blueprint === undefined || belongsTo(row, blueprint))
  const rows = values.map((value, index) => ({ key: `${index}`, value }))
  const tableColumns = columns.map((column, index): Column<Row> => {
    const isNumber =
      column.format !== 'time' &&
      values.some((row) => typeof valueAt(row, column.field) === 'number')
    return {
      title: column.label,
      ...(isNumber && { kind: 'number' }),
      cell: ({ value }) => {
        const input = index === 0 && onOpen ? inputAt(value, 'opens') : undefined
        if (input === undefined) return renderValue(value, column)
        return (
          <Button kind="link" onClick={() => onOpen?.(input)}>
            {renderValue(value, column)}
          </Button>
        )
      },
      sortBy: ({ value }) => {
        const found = valueAt(value, column.field)
        return typeof found === 'number' ? found : textOf(found)
      },
    }
  })
  if (actionsOf)
    tableColumns.push({ title: 'Actions', kind: 'actions', cell: (it) => actionsOf(it.value) })
  return (
    <>
      {blueprint === undefined && <PanelFigures figures={figures} answer={answer} />}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
      {view.rows !== undefined && (
        <Table
          label={label}
          columns={tableColumns}
          rows={rows}
          keyOf={({ key }) => key}
          isStacked
          empty={<Empty title={emptyTitle}>{advice}</Empty>}
        />
      )}
      <SilentNodes nodes={missing} />
    </>
  )
}

type FiguresProps = { readonly figures: readonly PanelField[]; readonly answer: unknown }

/** Renders figures in large type, except code such as keys, which gets a copyable block. */
function PanelFigures({ figures, answer }: FiguresProps) {
  const { codes = [], others } = Object.groupBy(figures, ({ format }) =>
    format === 'code' ? 'codes' : 'others',
  )
  return (
    <>
      {others && (
        <Figures
          figures={others.map((it) => ({ label: it.label, value: renderValue(answer, it) }))}
        />
      )}
      {codes.map(({ label, field }) => (
        <div key={label}>
          <p class="faint small">{label}</p>
          <CodeBlock label={label} text={textOf(valueAt(answer, field))} />
        </div>
      ))}
    </>
  )
}

function renderValue(source: unknown, { field, format }: PanelField): ComponentChildren {
  const value = valueAt(source, field)
  if (textOf(value) === '') return <span class="faint">–</span>
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  if (format === 'code') return <code class="breakable">{textOf(value)}</code>
  if (format === 'time') {
    const ms = new Date(typeof value === 'number' ? value : textOf(value)).getTime()
    if (!Number.isNaN(ms)) return <Time ms={ms} />
  }
  if (typeof value !== 'number' || format === 'text') return textOf(value)
  if (format === 'bytes') return showBytes(value)
  if (format === 'duration') return showDuration(value)
  return format === 'percent' ? `${showNumber(value * 100)}%` : showNumber(value)
}
