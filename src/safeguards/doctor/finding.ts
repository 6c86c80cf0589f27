/** The result of a check, and what all checks share. */
import type { NodeDiagnostics } from '../../api-types/diagnostics.ts'
import type { Result } from '../../base/result.ts'
import type { Immutable } from '../../slice/index.ts'
import type { Facts, RequestFailure } from './facts.ts'

/** A `warning` may be what the operator wants; a `problem` endangers data or access. */
export type Finding = {
  readonly status: 'ok' | 'warning' | 'problem' | 'not-checked'
  readonly summary: string
  /** The command that mends it, or that checks it. */
  readonly next?: string
}

export type Check = (facts: Facts) => Finding[]

/** Follows the name of a setting. */
export const THEN_RESTART = 'then: aether cluster rolling-restart'

export function good(summary: string): Finding {
  return { status: 'ok', summary }
}

export function warning(summary: string, next: string): Finding {
  return { status: 'warning', summary, next }
}

export function problem(summary: string, next: string): Finding {
  return { status: 'problem', summary, next }
}

export function notChecked(summary: string, next: string): Finding {
  return { status: 'not-checked', summary, next }
}

export const OLD_SERVER = notChecked(
  'the server is too old for this check',
  `install this version on all nodes, ${THEN_RESTART}`,
)

/** `findings`, or `summary` as a good one when there are none. */
export function orGood(findings: Finding[], summary: string): Finding[] {
  return findings.length > 0 ? findings : [good(summary)]
}

/** Judges an answer of the server, or says why there is none. */
export function given<T>(
  answer: Result<T, RequestFailure>,
  judge: (value: T) => Finding[],
): Finding[] {
  if (answer.ok) return judge(answer.value)
  const { statusCode, message, next = 'aether cluster status' } = answer.error
  if (statusCode === 404) return [OLD_SERVER]
  const isRefused = statusCode === 401 || statusCode === 403
  if (!isRefused) return [notChecked(message, next)]
  return [
    notChecked(
      'this check requires administrator permissions',
      'aether doctor --token <admin token>',
    ),
  ]
}

/** Judges each node. Equal findings become one, which begins with the names of their nodes. */
export function onEachNode(
  { diagnostics }: Facts,
  judge: (node: Immutable<NodeDiagnostics> & { readonly node: string }) => Finding | Finding[],
): Finding[] {
  return given(diagnostics, ({ nodes, silent }) => {
    const all = nodes.flatMap((it) =>
      [judge(it)].flat().map((finding) => ({ node: it.node, finding })),
    )
    const groups = [...Map.groupBy(all, ({ finding }) => JSON.stringify(finding)).values()]
    const merged = groups.flatMap((group) => {
      const names = group.map(({ node }) => node).join(', ')
      return group
        .slice(0, 1)
        .map(({ finding }) => ({ ...finding, summary: `${names}: ${finding.summary}` }))
    })
    return [...merged, ...unanswered(silent)]
  })
}

export function unanswered(silent: readonly string[]): Finding[] {
  if (silent.length === 0) return []
  return [
    notChecked(
      `${silent.join(', ')}: down, slow or running an older version`,
      'aether cluster status',
    ),
  ]
}
