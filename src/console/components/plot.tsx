import { useEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { showBytes, showDateTime, showNumber } from '../format.ts'

export type Series = {
  readonly label: string
  /** One for each time; null is a gap. */
  readonly values: readonly (number | null)[]
  readonly color?: 'accent' | 'good' | 'warning' | 'bad'
}

type PlotProps = {
  /** What it shows, for screen readers. */
  readonly label: string
  /** Ascending. */
  readonly timesMs: readonly number[]
  readonly series: readonly Series[]
  readonly show?: (value: number) => string
  /** Bars for counts by day; otherwise lines. */
  readonly isDaily?: boolean
  /** For lines that may span days. */
  readonly showsDates?: boolean
  readonly heightPx?: number
}

const COLORS = ['accent', 'warning', 'good', 'violet', 'bad', 'faint'] as const

/** Values over time. The legend has those under the pointer, or else the latest. */
export function Plot(props: PlotProps) {
  const { label, timesMs, series, show = showNumber, isDaily = false, showsDates = false } = props
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  const [pointedAt, setPointedAt] = useState<number>()
  const data = [timesMs, ...series.map(({ values }) => values)] as uPlot.AlignedData

  useEffect(() => {
    const element = box.current
    if (element === null) return undefined
    const made = new uPlot(optionsOf(props, element, setPointedAt), data, element)
    plot.current = made
    const resizing = new ResizeObserver(() =>
      made.setSize({ width: element.clientWidth, height: made.height }),
    )
    resizing.observe(element)
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const redraw = () => made.redraw()
    scheme.addEventListener('change', redraw)
    return () => {
      scheme.removeEventListener('change', redraw)
      resizing.disconnect()
      made.destroy()
    }
  }, [series.map((each) => each.label).join('\n')])
  useEffect(() => plot.current?.setData(data), [timesMs, series])

  const at = pointedAt ?? timesMs.length - 1
  const timeMs = timesMs[at]
  const time = showDateTime(timeMs ?? 0)
  return (
    <div class="plot">
      <div ref={box} role="img" aria-label={label} />
      <p class="legend">
        {series.map(({ label, values, color }, index) => (
          <span key={label} class={`series-${color ?? COLORS[index % COLORS.length]}`}>
            {label} <strong>{typeof values[at] === 'number' ? show(values[at]) : '–'}</strong>
          </span>
        ))}
        {timeMs !== undefined && (
          <time>{isDaily ? dayOf(timeMs) : showsDates ? time.slice(5, 16) : time.slice(11)}</time>
        )}
      </p>
    </div>
  )
}

function optionsOf(
  { series, show = showNumber, isDaily, showsDates, heightPx = 140 }: PlotProps,
  element: HTMLElement,
  onPoint: (index: number | undefined) => void,
): uPlot.Options {
  // Read for each drawing, since the colour scheme may change.
  const colorOf = (name: string) => () => getComputedStyle(element).getPropertyValue(`--${name}`)
  const axis = {
    stroke: colorOf('faint'),
    font: '11px system-ui, sans-serif',
    ticks: { show: false },
  }
  const showTime = (ms: number) => {
    const time = showDateTime(ms).slice(11, 16)
    return isDaily || (showsDates && time === '00:00') ? dayOf(ms).slice(5) : time
  }
  const drawn = series.map(({ color }, index): uPlot.Series => {
    const stroke = colorOf(color ?? COLORS[index % COLORS.length] ?? 'accent')
    const bars = isDaily ? uPlot.paths.bars?.({ size: [0.7, 24] }) : undefined
    const shape = bars
      ? { paths: bars, fill: stroke, width: 0 }
      : { fill: () => `${stroke()}18`, width: 1.5 }
    const points = { show: false, size: 4, fill: stroke, ...(!bars && { filter: lonePoints }) }
    return { stroke, points, ...shape }
  })
  return {
    width: element.clientWidth,
    height: heightPx,
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      y: { range: (_, __, highest) => [0, Math.max(highest * 1.1, isDaily ? 4 : 0) || 1] },
    },
    series: [{}, ...drawn],
    axes: [
      {
        ...axis,
        size: 24,
        space: 70,
        grid: { show: false },
        incrs: isDaily ? DAY_STEPS_MS : [...MINUTE_STEPS_MS, ...DAY_STEPS_MS],
        values: (_, times) => times.map(showTime),
      },
      {
        ...axis,
        size: 56,
        ...(show === showBytes && { incrs: BYTE_STEPS }),
        grid: { stroke: colorOf('line'), width: 1 },
        values: (_, values) => values.map((value) => show(value)),
      },
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
  }
}

/** The indexes of values between two gaps, which no line shows. */
function lonePoints({ data }: uPlot, series: number): number[] {
  const values = Array.from(data[series] ?? [])
  const isGap = (at: number) => typeof values[at] !== 'number'
  return [...values.keys()].filter((at) => !isGap(at) && isGap(at - 1) && isGap(at + 1))
}

const MINUTE_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 180, 360, 720].map((count) => count * 60_000)
const DAY_STEPS_MS = [1, 2, 7, 14, 28, 56, 112].map((count) => count * 86_400_000)

/** Round numbers in the units of `showBytes`. */
const BYTE_STEPS = Array.from({ length: 53 }, (_, power) => 2 ** power)

function dayOf(timeMs: number): string {
  return showDateTime(timeMs).slice(0, 10)
}
