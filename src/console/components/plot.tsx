import { useEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { showBytes, showDateTime, showNumber } from '../format.ts'

export type Series = {
  readonly label: string
  /** One value per timestamp. Null leaves a gap. */
  readonly values: readonly (number | null)[]
  readonly color?: 'accent' | 'good' | 'warning' | 'bad'
}

type PlotProps = {
  /** Description of the plot for screen readers. */
  readonly label: string
  /** Timestamps of the points, in ascending order. */
  readonly timesMs: readonly number[]
  readonly series: readonly Series[]
  readonly show?: (value: number) => string
  /** Whether to draw bars for daily counts instead of lines. */
  readonly isDaily?: boolean
  /** Whether time labels include dates, for lines that may span several days. */
  readonly showsDates?: boolean
  readonly heightPx?: number
}

const COLORS = ['accent', 'warning', 'good', 'violet', 'bad', 'faint'] as const

/** Factor by which the y axis extends above the highest value. */
const Y_HEADROOM = 1.1

/** The y axis of a plot of daily counts reaches at least this value. */
const DAILY_Y_TOP_MIN = 4

/** Plots values over time. The legend shows the values under the pointer, or else the latest. */
export function Plot(props: PlotProps) {
  const { label, timesMs, series, show = showNumber, isDaily = false, showsDates = false } = props
  const container = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  const [hoveredIndex, setHoveredIndex] = useState<number>()
  const data = [timesMs, ...series.map(({ values }) => values)] as uPlot.AlignedData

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
  }, [series.map((each) => each.label).join('\n')])
  useEffect(() => plot.current?.setData(data), [timesMs, series])

  const at = hoveredIndex ?? timesMs.length - 1
  const timeMs = timesMs[at]
  const showLegendTime = (ms: number) => {
    if (isDaily) return dayOf(ms)
    const dateTime = showDateTime(ms)
    // Cuts `YYYY-MM-DD hh:mm:ss` to `MM-DD hh:mm` or `hh:mm:ss`.
    return showsDates ? dateTime.slice(5, 16) : dateTime.slice(11)
  }
  return (
    <div class="plot">
      <div ref={container} role="img" aria-label={label} />
      <p class="legend">
        {series.map(({ label, values, color }, index) => (
          <span key={label} class={`series-${color ?? COLORS[index % COLORS.length]}`}>
            {label} <strong>{typeof values[at] === 'number' ? show(values[at]) : '–'}</strong>
          </span>
        ))}
        {timeMs !== undefined && <time>{showLegendTime(timeMs)}</time>}
      </p>
    </div>
  )
}

function optionsOf(
  { series, show = showNumber, isDaily, showsDates, heightPx = 140 }: PlotProps,
  element: HTMLElement,
  onHover: (index: number | undefined) => void,
): uPlot.Options {
  // Colours are read on every draw, since the colour scheme may change.
  const colorOf = (name: string) => () => getComputedStyle(element).getPropertyValue(`--${name}`)
  const axis = {
    stroke: colorOf('faint'),
    font: '11px system-ui, sans-serif',
    ticks: { show: false },
  }
  const showTime = (ms: number) => {
    const time = showDateTime(ms).slice(11, 16)
    const isDateTick = isDaily || (showsDates && time === '00:00')
    return isDateTick ? dayOf(ms).slice(5) : time
  }
  const seriesOptions = series.map(({ color }, index): uPlot.Series => {
    const stroke = colorOf(color ?? COLORS[index % COLORS.length] ?? 'accent')
    const bars = isDaily ? uPlot.paths.bars?.({ size: [0.7, 24] }) : undefined
    const shape = bars
      ? { paths: bars, fill: stroke, width: 0 }
      : { fill: () => `${stroke()}18`, width: 1.5 }
    const points = { show: false, size: 4, fill: stroke, ...(!bars && { filter: isolatedPoints }) }
    return { stroke, points, ...shape }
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
        grid: { stroke: colorOf('line'), width: 1 },
        values: (_, values) => values.map((value) => show(value)),
      },
    ],
    hooks: { setCursor: [({ cursor }) => onHover(cursor.idx ?? undefined)] },
  }
}

/** Returns the indexes of values between two gaps. They need a dot, since no line shows them. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from(data[series] ?? [])
  const isGap = (at: number) => typeof values[at] !== 'number'
  return [...values.keys()].filter((at) => !isGap(at) && isGap(at - 1) && isGap(at + 1))
}

const MINUTE_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 180, 360, 720].map((count) => count * 60_000)
const DAY_STEPS_MS = [1, 2, 7, 14, 28, 56, 112].map((count) => count * 86_400_000)

/** Axis increments in powers of two, which `showBytes` formats as round numbers. */
const BYTE_STEPS = Array.from({ length: 53 }, (_, power) => 2 ** power)

function dayOf(timeMs: number): string {
  return showDateTime(timeMs).slice(0, 10)
}
