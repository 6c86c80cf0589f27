import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { err, ok } from '../../../base/result.ts'
import { fileFailure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { type NamedFinding, runChecklist } from '../../../safeguards/doctor/checklist.ts'
import { supportBundle } from '../../../safeguards/doctor/support-bundle.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { fetchFacts } from './facts.ts'

const LABELS = { ok: 'ok', warning: 'warning', problem: 'PROBLEM', 'not-checked': 'not checked' }

/** Implements `aether doctor`. Exits with 1 if a check finds a problem or a request fails. */
export async function doctor(bundle: string | true | undefined, session: Session): CommandOutcome {
  const { url } = session.server
  const responses = await fetchFacts(session.server)
  const { cluster } = responses
  if (!cluster.ok && cluster.error.kind === 'no-connection') return cluster
  const facts = { ...responses, url, nowMs: Date.now() }
  const findings = runChecklist(facts)
  const hasProblem = findings.some(({ status }) => status === 'problem')
  const hasFailedRequest = Object.values(responses).some((response) => !response.ok)
  const exitCode = hasProblem || hasFailedRequest ? 1 : 0
  const lines = [...findings.flatMap(formatFinding), '', formatSummary(findings)]
  const data = { server: url, findings }
  if (bundle === undefined) return ok({ data, text: lines.join('\n'), exitCode })

  const { name, text } = supportBundle(facts, findings)
  const file = resolve(session.environment.cwd, bundle === true ? name : bundle)
  try {
    await writeFile(file, text, { mode: 0o600 })
  } catch (cause) {
    return err(fileFailure(file, cause))
  }
  lines.push(
    `Wrote ${file}. It contains no secrets, but does contain host, user and repository names.`,
  )
  return ok({ data: { ...data, bundle: file }, text: lines.join('\n'), exitCode })
}

const STATUS_WIDTH = 13
const CHECK_WIDTH = 18

function formatFinding({ check, status, summary, next }: NamedFinding): string[] {
  const head = LABELS[status].padEnd(STATUS_WIDTH) + check.padEnd(CHECK_WIDTH)
  const remedy = next === undefined ? [] : [`${' '.repeat(head.length)}→ ${plain(next)}`]
  return [head + plain(summary), ...remedy]
}

function formatSummary(findings: readonly NamedFinding[]): string {
  const count = (status: string) => findings.filter((finding) => finding.status === status).length
  return `problems: ${count('problem')}, warnings: ${count('warning')}, not checked: ${count('not-checked')}, ok: ${count('ok')}`
}
