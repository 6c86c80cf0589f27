import type { ComponentChildren } from 'preact'
import type { PanelField, PanelView } from '../../../slice/service/index.ts'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { Empty, Notice } from '../../components/feedback.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showBytes, showDuration, showNumber, showPercent } from '../../format.ts'
import { Figures } from '../components/figures.tsx'
import { SilentNodes } from '../components/silent-nodes.tsx'
import { belongsTo, inputAt, rowsAt, textOf, valueAt } from './panel-values.ts'

type AnswerProps = {
  readonly label: string
  readonly view: PanelView
  readonly answer: unknown
  /** If set, only this blueprint's rows are shown, without figures or warnings. */
  readonly blueprint?: string | undefined
  readonly actionsOf?: ((row: unknown) => ComponentChildren) | undefined
  /** If set, each row that has an `opens` field links its first cell to this callback. */
  readonly onOpen?: (input: object) => void
}

type Row = { readonly key: string; readonly value: unknown }

/** Renders an admin method's response as figures and a table. */
export function PanelAnswer({ label, view, answer, blueprint, actionsOf, onOpen }: AnswerProps) {
  const { figures = [], columns = [] } = view
  const silentNodes = view.missing === undefined ? [] : rowsAt(answer, view.missing).map(textOf)
  const { empty = 'Nothing yet.' } = view
  const emptyText = silentNodes.length > 0 ? 'Currently unavailable.' : empty
  const allWarnings = rowsAt(answer, 'warnings').filter((warning) => typeof warning === 'string')
  const warnings = blueprint === undefined ? allWarnings : []
  const allRows = view.rows === undefined ? [] : rowsAt(answer, view.rows)
  const values = allRows.filter((row) => blueprint === undefined || belongsTo(row, blueprint))
  const rows = values.map((value, index) => ({ key: `${index}`, value }))
  const tableColumns = columns.map((column, index) =>
    toTableColumn(column, values, index === 0 ? onOpen : undefined),
  )
  if (actionsOf)
    tableColumns.push({ title: 'Actions', kind: 'actions', cell: (row) => actionsOf(row.value) })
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
          empty={<EmptyPanel text={emptyText} />}
        />
      )}
      <SilentNodes nodes={silentNodes} />
    </>
  )
}

function toTableColumn(
  column: PanelField,
  values: readonly unknown[],
  onOpen: AnswerProps['onOpen'],
): Column<Row> {
  const hasNumbers = values.some((row) => typeof valueAt(row, column.field) === 'number')
  const isNumber = hasNumbers && column.format !== 'time'
  return {
    title: column.label,
    ...(isNumber && { kind: 'number' }),
    cell: ({ value }) => {
      const content = renderValue(value, column)
      const input = inputAt(value, 'opens')
      if (onOpen === undefined || input === undefined) return content
      return (
        <Button kind="link" onClick={() => onOpen(input)}>
          {content}
        </Button>
      )
    },
    sortBy: ({ value }) => {
      const cellValue = valueAt(value, column.field)
      return typeof cellValue === 'number' ? cellValue : textOf(cellValue)
    },
  }
}

/** Renders an empty state, with the text's first sentence as the title and the rest as the body. */
function EmptyPanel({ text }: { readonly text: string }) {
  const [, title = text, advice] = /^(.*?)\.(?:\s+(.*))?$/s.exec(text) ?? []
  return <Empty title={title}>{advice}</Empty>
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
          figures={others.map((figure) => ({
            label: figure.label,
            value: renderValue(answer, figure),
          }))}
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

/** Longer texts may wrap anywhere, so that they leave room for the other columns. */
const WORD_CHARS_MAX = 30

function renderValue(source: unknown, { field, format }: PanelField): ComponentChildren {
  const value = valueAt(source, field)
  if (textOf(value) === '') return <span class="faint">–</span>
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  if (format === 'code') return <code class="breakable">{textOf(value)}</code>
  if (format === 'time') {
    const ms = new Date(typeof value === 'number' ? value : textOf(value)).getTime()
    if (!Number.isNaN(ms)) return <Time ms={ms} />
  }
  if (typeof value !== 'number' || format === 'text') {
    const text = textOf(value)
    return text.length > WORD_CHARS_MAX ? <span class="breakable">{text}</span> : text
  }
  if (format === 'bytes') return showBytes(value)
  if (format === 'duration') return showDuration(value)
  return format === 'percent' ? showPercent(value) : showNumber(value)
}
