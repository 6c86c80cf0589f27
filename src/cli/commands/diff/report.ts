/** Prints a comparison, with the verdict first. Empty parts are left out. */
import type { Finding } from '../../../api-types/advisories.ts'
import { commonName } from '../../../api-types/advisories-text.ts'
import type {
  BreakingChange,
  CheckedDependent,
  Comparison,
  Declaration,
} from '../../../api-types/compare.ts'
import { describeDetail, describeKind, verdictOf } from '../../../api-types/compare-text.ts'
import { plain } from '../../../client/plain.ts'
import { table } from '../../output/table.ts'

type Row = readonly string[]
type Section = { readonly title: string; readonly rows: readonly Row[]; readonly total?: number }

export function describeComparison(comparison: Comparison, rowsMax: number): string {
  const { artifact, from, to, notChecked } = comparison
  const { headline, details } = verdictOf(comparison)
  const sections = sectionsOf(comparison).filter(({ rows }) => rows.length > 0)
  const paragraphs = [
    [`${artifact} ${from} → ${to}`, headline, ...details],
    ...sections.map((section) => linesOf(section, rowsMax)),
    ['Not checked', ...notChecked.map((note) => `  ${note}`)],
  ]
  return paragraphs.map((lines) => lines.map(plain).join('\n')).join('\n\n')
}

function sectionsOf({
  api,
  dependents,
  findings,
  dependencies = [],
  sources,
}: Comparison): Section[] {
  const changes = api ? [...api.breaking, ...api.uncertain] : []
  return [
    {
      title: 'Breaking changes',
      rows: changes.map((change) => [describeKind(change), showChange(change)]),
      total: api ? api.totalBreaking + api.totalUncertain : 0,
    },
    ...(dependents?.releases ?? []).map(dependentSection),
    {
      title: 'Findings',
      rows: [
        ...(findings?.added ?? []).map((finding) => findingRow('new', finding)),
        ...(findings?.removed ?? []).map((finding) => findingRow('gone', finding)),
        ...(findings?.unchanged ? [['still open', `${findings.unchanged}`]] : []),
      ],
    },
    {
      title: 'Dependencies',
      rows: dependencies.map(({ name, from = 'none', to = 'none' }) => [name, `${from} → ${to}`]),
    },
    {
      title: 'Added',
      rows: api?.added.map((added) => [showDeclaration(added)]) ?? [],
      total: api?.totalAdded ?? 0,
    },
    {
      title: 'Sources',
      rows: sources?.files.map(({ kind, path }) => [kind, path]) ?? [],
      total: sources?.total ?? 0,
    },
  ]
}

function dependentSection({
  dependent,
  requires,
  status,
  references,
  totalReferences,
  problem,
}: CheckedDependent): Section {
  const name = requires === undefined ? dependent : `${dependent} (uses ${requires})`
  const title = `${name} ${status === 'affected' ? 'would break' : 'was not checked'}`
  if (references.length === 0) return { title, rows: problem ? [[problem]] : [] }
  const rows = references.map((it) => [it.caller, describeKind(it), showChange(it)])
  return { title, rows, total: totalReferences }
}

function findingRow(change: string, { advisory, component }: Finding): Row {
  return [change, advisory.severity, commonName(advisory), component]
}

function showDeclaration({ className, member }: Declaration): string {
  return member === undefined ? className : `${className}: ${member}`
}

function showChange(change: BreakingChange): string {
  return [showDeclaration(change), describeDetail(change)].filter(Boolean).join(', ')
}

function linesOf({ title, rows, total = rows.length }: Section, rowsMax: number): string[] {
  const lines = table(rows.slice(0, rowsMax))
  const hint = rows.length > rowsMax ? ': --all' : ''
  if (total > lines.length) lines.push(`and ${total - lines.length} more${hint}`)
  return [title, ...lines.map((line) => `  ${line.trimEnd()}`)]
}
