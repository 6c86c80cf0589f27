/** The result type of a check, and functions shared by all checks. */
import type { NodeDiagnostics } from '../../api-types/diagnostics.ts'
import type { Result } from '../../base/result.ts'
import type { Immutable } from '../../slice/index.ts'
import type { Facts, RequestFailure } from './facts.ts'

/** Result of a check. A `warning` may be intentional, but a `problem` endangers data or access. */
export type Finding = {
  readonly status: 'ok' | 'warning' | 'problem' | 'not-checked'
  readonly summary: string
  /** Command that fixes or investigates the finding. */
  readonly next?: string
}

export type Check = (facts: Facts) => Finding[]

/** Suffix for advice that changes a setting. */
export const THEN_RESTART = 'then: aether cluster rolling-restart'

/**
 * Phrase that introduces a command to run for each listed item. The console shows a button instead
 * of the phrase and the command.
 */
export const FOR_EACH = 'for each'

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

/** Returns `findings`, or a single `ok` finding with `summary` if there are none. */
export function orGood(findings: Finding[], summary: string): Finding[] {
  return findings.length > 0 ? findings : [good(summary)]
}

/** Evaluates a successful response, or returns a finding that explains why the request failed. */
export function withResponse<T>(
  response: Result<T, RequestFailure>,
  evaluate: (value: T) => Finding[],
): Finding[] {
  if (response.ok) return evaluate(response.value)
  const { statusCode, message, next = 'aether cluster status' } = response.error
  if (statusCode === 404) return [OLD_SERVER]
  const isDenied = statusCode === 401 || statusCode === 403
  if (!isDenied) return [notChecked(message, next)]
  return [
    notChecked(
      'this check requires administrator permissions',
      'aether doctor --token <admin token>',
    ),
  ]
}

/**
 * Evaluates each node. Identical findings are merged, and prefixed with the names of their nodes.
 */
export function onEachNode(
  { diagnostics }: Facts,
  evaluate: (node: Immutable<NodeDiagnostics> & { readonly node: string }) => Finding | Finding[],
): Finding[] {
  return withResponse(diagnostics, ({ nodes, silent }) => {
    const groups = new Map<string, { finding: Finding; nodeNames: string[] }>()
    for (const report of nodes) {
      for (const finding of [evaluate(report)].flat()) {
        const key = JSON.stringify(finding)
        const group = groups.get(key) ?? { finding, nodeNames: [] }
        group.nodeNames.push(report.node)
        groups.set(key, group)
      }
    }
    const merged = [...groups.values()].map(({ finding, nodeNames }) => ({
      ...finding,
      summary: `${nodeNames.join(', ')}: ${finding.summary}`,
    }))
    return [...merged, ...silentNodeFindings(silent)]
  })
}

/** Returns a finding that lists the nodes that did not respond, if there are any. */
export function silentNodeFindings(silent: readonly string[]): Finding[] {
  if (silent.length === 0) return []
  return [
    notChecked(
      `${silent.join(', ')}: down, slow or running an older version`,
      'aether cluster status',
    ),
  ]
}
