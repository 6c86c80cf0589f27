/** What stands in for content, or says how things are. */
import type { ComponentChildren } from 'preact'
import type { Problem } from '../api/api-error.ts'
import type { Loading } from '../api/use-load.ts'
import { Button } from './button.tsx'

export type Tone = 'neutral' | 'info' | 'good' | 'warning' | 'bad'

type Toned = { readonly tone?: Tone; readonly children: ComponentChildren }

export function Badge({ tone = 'neutral', children }: Toned) {
  return <span class={`badge ${tone}`}>{children}</span>
}

export function Notice({ tone = 'info', children }: Toned) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  )
}

type ProblemProps = { readonly problem: Problem | undefined; readonly onRetry?: () => void }

/** A refusal in the node's own words; nothing without one. */
export function ProblemNotice({ problem, onRetry }: ProblemProps) {
  if (problem === undefined) return null
  const { status, title, detail, next, faults = [] } = problem
  const mayPass = status === 0 || status >= 500
  return (
    <Notice tone="bad">
      <p>
        {title !== '' && <strong>{title}. </strong>}
        {detail}
      </p>
      {faults.map(({ line, detail }) => (
        <p key={`${line} ${detail}`}>{line === undefined ? detail : `Line ${line}: ${detail}`}</p>
      ))}
      {next !== undefined && <p>{next}</p>}
      {onRetry && mayPass && <Button onClick={onRetry}>Try again</Button>}
    </Notice>
  )
}

type EmptyProps = {
  readonly title: string
  /** What to do next. */
  readonly children?: ComponentChildren
  readonly action?: ComponentChildren
}

export function Empty({ title, children, action }: EmptyProps) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
      {action}
    </div>
  )
}

/** Appears only after a moment, so that quick answers do not flicker. */
export function Spinner() {
  return <div class="spinner" role="status" aria-label="Loading" />
}

type LoadedProps<T> = {
  readonly from: Loading<T>
  readonly children: (value: T) => ComponentChildren
}

/** The content once it has come. When a refresh fails, the problem is shown above the last value. */
export function Loaded<T>({ from: { value, problem, reload }, children }: LoadedProps<T>) {
  return (
    <>
      <ProblemNotice problem={problem} onRetry={reload} />
      {value === undefined ? problem === undefined && <Spinner /> : children(value)}
    </>
  )
}
