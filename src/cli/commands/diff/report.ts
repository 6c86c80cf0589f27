/** Prints a comparison, with the verdict first. Empty parts are left out. */
import type { Finding } from '../../../api-types/advisories.ts'
import { abbreviateList, commonName } from '../../../api-types/advisories-text.ts'
import type {
  BreakingChange,
  BrokenReference,
  CheckedDependent,
  Comparison,
  Declaration,
  DependencyChange,
  ThirdPartyCaller,
} from '../../../api-types/compare.ts'
import {
  adviceIn,
  describeChange,
  describeDetail,
  describeKind,
  describeOutcome,
  verdictOf,
} from '../../../api-types/compare-text.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'
import { table } from '../../output/table.ts'

type Row = readonly string[]
type Section = {
  readonly title: string | readonly string[]
  readonly rows: readonly Row[]
  readonly total?: number
}

export function describeComparison(comparison: Comparison, rowsMax: number): string {
  const { artifact, from, to, isFromUsed } = comparison
  const { headline, details } = verdictOf(comparison)
  const show = (sections: readonly Section[]) =>
    sections.filter(({ rows }) => rows.length > 0).map((section) => linesOf(section, rowsMax))
  const title = `${artifact} ${from} → ${to}`
  const paragraphs = [
    isFromUsed ? [headline, ...details] : [title, headline, ...details],
    ...show(dependentSections(comparison)),
    ...(isFromUsed && from !== to ? [[title]] : []),
    ...show(librarySections(comparison)),
  ]
  return paragraphs.map((lines) => lines.map(plain).join('\n')).join('\n\n')
}

/** Lists the notes of all comparisons once. A note that only some have names their artifact. */
export function describeNotChecked(comparisons: readonly Comparison[]): string {
  const isShared = (note: string) => comparisons.every((it) => it.notChecked.includes(note))
  const lines = comparisons.flatMap(({ artifact, notChecked }) =>
    notChecked.map((note) => plain(isShared(note) ? `  ${note}` : `  ${artifact}: ${note}`)),
  )
  return lines.length === 0 ? '' : ['Not checked', ...new Set(lines)].join('\n')
}

function dependentSections({ dependents }: Comparison): Section[] {
  const {
    releases = [],
    thirdParty = [],
    uncheckedLibraries = [],
    alreadyBroken = [],
    notes = [],
  } = dependents ?? {}
  return [
    ...(dependents ? adviceIn(dependents) : []).map((advice) => ({
      title: advice.changes.map(describeChange),
      rows: advice.dependents.map((name) => [`${name} ${describeOutcome(advice)}`]),
    })),
    ...releases.map(dependentSection),
    ...thirdParty.flatMap((it) => callerSections(`The library ${it.library} may break`, it)),
    ...alreadyBroken.flatMap((it) => callerSections(`${it.library} is already broken`, it)),
    {
      title: 'Third-party jars that were not checked',
      rows: uncheckedLibraries.map((it) => [
        it.library,
        `in ${abbreviateList(it.dependents, 1)}`,
        it.problem,
      ]),
    },
    ...notes.flatMap((it) =>
      callerSections(`Note: ${it.library} refers to an absent library that seems optional`, it),
    ),
  ]
}

function librarySections({
  api,
  managed = [],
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
    {
      title: 'Moved to dependencies',
      rows: api?.moved?.map((it) => [it.library, showCount(it.classes, 'class', 'classes')]) ?? [],
    },
    {
      title: 'Findings',
      rows: [
        ...(findings?.added ?? []).map((finding) => findingRow('new', finding)),
        ...(findings?.removed ?? []).map((finding) => findingRow('gone', finding)),
        ...(findings?.unchanged ? [['still open', `${findings.unchanged}`]] : []),
      ],
    },
    { title: 'Dependencies', rows: dependencies.map(dependencyRow) },
    { title: 'Managed versions', rows: managed.map(dependencyRow) },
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
  via,
  running,
  status,
  references,
  totalReferences,
  problem,
}: CheckedDependent): Section {
  const facts = [
    requires && `uses ${requires}`,
    via && `through ${via[0]}`,
    running && `runs as ${abbreviateList(running)}`,
  ].filter(Boolean)
  const name = facts.length === 0 ? dependent : `${dependent} (${facts.join(', ')})`
  const title = `${name} ${status === 'affected' ? 'would break' : 'was not checked'}`
  if (references.length === 0) return { title, rows: problem ? [[problem]] : [] }
  return {
    title: problem ? [title, `  ${problem}`] : title,
    rows: references.map(referenceRow),
    total: totalReferences,
  }
}

function callerSections(title: string, caller: ThirdPartyCaller): Section[] {
  const { library, dependents, references, totalReferences: total } = caller
  return [
    { title, rows: references.map(referenceRow), total },
    {
      title: `It is in ${showCount(dependents.length, 'dependent')}`,
      rows: dependents.filter((name) => name !== library).map((name) => [name]),
    },
  ]
}

function referenceRow(reference: BrokenReference): Row {
  const { caller, library } = reference
  return [
    library ? `${caller} in ${library}` : caller,
    describeKind(reference),
    showChange(reference),
  ]
}

function dependencyRow({ name, from = 'none', to = 'none' }: DependencyChange): Row {
  return [name, `${from} → ${to}`]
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
  return [...[title].flat(), ...lines.map((line) => `  ${line.trimEnd()}`)]
}
