/** Status components: badges, notices, and placeholders for empty or loading content. */

import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { Problem } from '../api/api-error.ts'
import { useSession } from '../api/session.ts'
import type { Loading } from '../api/use-load.ts'
import { Button } from './button.tsx'
import { splitRemedy, withControls } from './remedy.ts'

export type Tone = 'neutral' | 'info' | 'good' | 'warning' | 'bad'

type ToneProps = { readonly tone?: Tone; readonly children: ComponentChildren }

export function Badge({ tone = 'neutral', children }: ToneProps) {
  return <span class={`badge ${tone}`}>{children}</span>
}

export function Notice({ tone = 'info', children }: ToneProps) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  )
}

type ProblemProps = { readonly problem: Problem | undefined; readonly onRetry?: () => void }

/** Shows an error with its details and advice. Renders nothing if there is no problem. */
export function ProblemNotice({ problem, onRetry }: ProblemProps) {
  if (problem === undefined) return null
  const { status, title, detail, next, faults = [] } = problem
  const isTransient = status === 0 || status >= 500
  return (
    <Notice tone="bad">
      <p>
        {title !== '' && <strong>{title}. </strong>}
        {withControls(detail)}
      </p>
      {faults.map(({ line, detail }) => (
        <p key={`${line} ${detail}`}>
          {line === undefined ? withControls(detail) : `Line ${line}: ${detail}`}
        </p>
      ))}
      {next !== undefined && <NextStep text={withControls(next)} />}
      {onRetry && isTransient && <Button onClick={onRetry}>Try again</Button>}
    </Notice>
  )
}

/** Shows an error's advice, with a link instead of a command that has a page. */
function NextStep({ text: message }: { readonly text: string }) {
  const { text, remedy } = splitRemedy(message)
  const isAdministrator = useSession().may('administer')
  if (remedy?.kind !== 'page' || !isAdministrator) return <p>{message}</p>
  return (
    <p>
      {text} <Link href={remedy.href}>{remedy.label}</Link>
    </p>
  )
}

type EmptyProps = {
  readonly title: string
  /** Advice on what to do next. */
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

/** Renders a spinner. Its CSS delays it briefly, so that fast responses cause no flicker. */
export function Spinner() {
  return <div class="spinner" role="status" aria-label="Loading" />
}

type LoadedProps<T> = {
  readonly from: Loading<T>
  readonly children: (value: T) => ComponentChildren
}

/**
 * Renders the content once it has loaded, and a spinner until then. If a refresh fails, the error
 * is shown above the last loaded content, which is marked as outdated.
 */
export function Loaded<T>({ from: { value, problem, reload }, children }: LoadedProps<T>) {
  const placeholder = problem === undefined && <Spinner />
  return (
    <>
      <ProblemNotice problem={problem} onRetry={reload} />
      {problem && value !== undefined && <p class="outdated">What follows may be out of date.</p>}
      {value === undefined ? placeholder : children(value)}
    </>
  )
}
