/** Renders dismissals as an OpenVEX document (github.com/openvex/spec, version 0.2.0). */
import type { Dismissal } from '../../../api-types/advisories.ts'
import { sha256Hex } from '../../../base/hash.ts'
import { purlOf } from '../../../bundle-format/index.ts'
import { parseGav } from '../../model/coordinates.ts'
import type { AdvisorySet } from './advisory-set.ts'

export function renderVex(
  dismissals: readonly Dismissal[],
  set: AdvisorySet,
  { author, nowMs }: { readonly author: string; readonly nowMs: number },
): Record<string, unknown> {
  const statements = dismissals.map((dismissal) => statementOf(dismissal, set))
  return {
    '@context': 'https://openvex.dev/ns/v0.2.0',
    // OpenVEX reserves this namespace for documents that have no URL of their own.
    '@id': `https://openvex.dev/docs/public/vex-${sha256Hex(JSON.stringify(statements))}`,
    author,
    timestamp: new Date(nowMs).toISOString(),
    version: 1,
    tooling: 'Aether',
    statements,
  }
}

function statementOf(dismissal: Dismissal, set: AdvisorySet): object {
  const { advisory: name, artifact, reason, justification, by, timeMs, untilMs } = dismissal
  const aliases = set
    .find(name)
    .map(({ id, aliases }) => [id, ...aliases])
    .filter((names) => names.includes(name))
    .flat()
    .filter((alias) => alias !== name)
  return {
    vulnerability: { name, aliases: [...new Set(aliases)] },
    timestamp: new Date(timeMs).toISOString(),
    products: [{ '@id': purlOf(parseGav(artifact)) }],
    ...(justification === undefined
      ? { status: 'affected', action_statement: `The risk is accepted for now: ${reason}` }
      : { status: 'not_affected', justification, impact_statement: reason }),
    status_notes: `Dismissed by ${by} until ${new Date(untilMs).toISOString()}.`,
  }
}
