import { useEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { DAY_MS } from '../../base/duration.ts'
import { showBytes, showDateTime, showNumber } from '../format.ts'

export type Series = {
  readonly label: string
  /** One value per timestamp. Null leaves a gap. */
  readonly values: readonly (number | null)[]
  readonly color?: 'accent' | 'muted' | 'good' | 'warning' | 'bad'
}

type PlotProps = {
  /** Description of the plot for screen readers. */
  readonly label: string
  /** Timestamps of the points, in ascending order. */
  readonly timesMs: readonly number[]
  readonly series: readonly Series[]
  readonly show?: (value: number) => string
  /** Whether to draw stacked bars for daily counts instead of lines. */
  readonly isDaily?: boolean
  /** Whether time labels include dates, for lines that may span several days. */
  readonly showsDates?: boolean
  readonly heightPx?: number
}

const COLORS = ['accent', 'warning', 'good', 'violet', 'bad', 'faint'] as const

/** Factor by which the y axis extends above the highest value. */
const Y_HEADROOM = 1.1

/** Minimum value at the top of the y axis in a plot of daily counts. */
const DAILY_Y_TOP_MIN = 4

/** Width of a bar, as a share of the distance between two days. */
const BAR_WIDTH_SHARE = 0.7
const BAR_WIDTH_PX_MAX = 24

/** Opacity of the area under a line, as the suffix of a `#rrggbb` colour. */
const AREA_ALPHA_HEX = '18'

/** Plots values over time. The legend shows the values under the pointer, or else the latest. */
export function Plot(props: PlotProps) {
  const { label, timesMs, series, show = showNumber, isDaily = false, showsDates = false } = props
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  const [hoveredIndex, setHoveredIndex] = useState<number>()
  const columns = isDaily ? stacked(series) : series.map(({ values }) => values)
  const data = [timesMs, ...columns] as uPlot.AlignedData
  // The plot is recreated when the series labels change. New values only replace its data.
  const seriesKey = series.map(({ label }) => label).join('\n')

  useEffect(() => {
    const element = container.current
    if (element === null) return undefined
    const instance = new uPlot(optionsOf(props, element, setHoveredIndex), data, element)
    plot.current = instance
    const resizeObserver = new ResizeObserver(() =>
      instance.setSize({ width: element.clientWidth, height: instance.height }),
    )
    resizeObserver.observe(element)
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const redraw = () => instance.redraw()
    scheme.addEventListener('change', redraw)
    return () => {
      scheme.removeEventListener('change', redraw)
      resizeObserver.disconnect()
      instance.destroy()
    }
  }, [seriesKey])
  useEffect(() => plot.current?.setData(data), [timesMs, series])

  const legendIndex = hoveredIndex ?? timesMs.length - 1
  const timeMs = timesMs[legendIndex]
  const showValue = (value: number | null | undefined) =>
    typeof value === 'number' ? show(value) : '–'
  const showLegendTime = (ms: number) => {
    const { date, monthAndDay, time, hourAndMinute } = formatTimeParts(ms)
    if (isDaily) return date
    return showsDates ? `${monthAndDay} ${hourAndMinute}` : time
  }
  return (
    <div class="plot">
      <div ref={container} role="img" aria-label={label} />
      <p class="legend">
        {series.map(({ label, values, color }, index) => (
          <span key={label} class={`series-${color ?? defaultColor(index)}`}>
            {label} <strong>{showValue(values[legendIndex])}</strong>
          </span>
        ))}
        {timeMs !== undefined && <time>{showLegendTime(timeMs)}</time>}
      </p>
    </div>
  )
}

/** Adds the later series to each series. Their bars are drawn over its lower part. */
function stacked(series: readonly Series[]): number[][] {
  return series.map(({ values }, index) =>
    values.map((_, at) => series.slice(index).reduce((sum, it) => sum + (it.values[at] ?? 0), 0)),
  )
}

function defaultColor(seriesIndex: number): string {
  return COLORS[seriesIndex % COLORS.length] ?? COLORS[0]
}

function optionsOf(
  { series, show = showNumber, isDaily, showsDates, heightPx = 140 }: PlotProps,
  element: HTMLElement,
  onHover: (index: number | undefined) => void,
): uPlot.Options {
  // Colours are read on every draw, since the colour scheme may change.
  const colorReader = (name: string) => () =>
    getComputedStyle(element).getPropertyValue(`--${name}`)
  const axis = {
    stroke: colorReader('faint'),
    font: '11px system-ui, sans-serif',
    ticks: { show: false },
  }
  const showTime = (ms: number) => {
    const { monthAndDay, hourAndMinute } = formatTimeParts(ms)
    const isDateTick = isDaily || (showsDates && hourAndMinute === '00:00')
    return isDateTick ? monthAndDay : hourAndMinute
  }
  const seriesOptions = series.map(({ color }, index): uPlot.Series => {
    const stroke = colorReader(color ?? defaultColor(index))
    const points = { show: false, size: 4, fill: stroke }
    const bars = isDaily && uPlot.paths.bars?.({ size: [BAR_WIDTH_SHARE, BAR_WIDTH_PX_MAX] })
    if (bars) return { stroke, points, paths: bars, fill: stroke, width: 0 }
    const fill = () => stroke() + AREA_ALPHA_HEX
    return { stroke, points: { ...points, filter: isolatedPoints }, fill, width: 1.5 }
  })
  const yRange = (highest: number): uPlot.Range.MinMax => {
    const top = Math.max(highest * Y_HEADROOM, isDaily ? DAILY_Y_TOP_MIN : 0)
    return [0, top || 1]
  }
  return {
    width: element.clientWidth,
    height: heightPx,
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      // Leave room for the whole first and last bar.
      x: isDaily ? { range: (_, first, last) => [first - DAY_MS / 2, last + DAY_MS / 2] } : {},
      y: { range: (_, __, highest) => yRange(highest) },
    },
    series: [{}, ...seriesOptions],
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
        grid: { stroke: colorReader('line'), width: 1 },
        values: (_, values) => values.map((value) => show(value)),
      },
    ],
    hooks: { setCursor: [({ cursor }) => onHover(cursor.idx ?? undefined)] },
  }
}

/** Returns the indexes of values between two gaps. They need a dot, since no line shows them. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from(data[series] ?? [])
  const isGap = (index: number) => typeof values[index] !== 'number'
  return [...values.keys()].filter((index) => !isGap(index) && isGap(index - 1) && isGap(index + 1))
}

const MINUTE_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 180, 360, 720].map((count) => count * 60_000)
const DAY_STEPS_MS = [1, 2, 7, 14, 28, 56, 112].map((count) => count * DAY_MS)

/** Axis increments in powers of two, which `showBytes` formats as round numbers. */
const BYTE_STEPS = Array.from({ length: 53 }, (_, power) => 2 ** power)

/** Formats a local time as `YYYY-MM-DD`, `MM-DD`, `hh:mm:ss` and `hh:mm`. */
function formatTimeParts(timeMs: number) {
  const [date = '', time = ''] = showDateTime(timeMs).split(' ')
  const monthAndDay = date.slice('YYYY-'.length)
  const hourAndMinute = time.slice(0, 'hh:mm'.length)
  return { date, monthAndDay, time, hourAndMinute }
}
