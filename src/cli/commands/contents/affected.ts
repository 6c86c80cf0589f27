import { abbreviateList } from '../../../api-types/advisories-text.ts'
import { type Affected, getAffected, type Match } from '../../../api-types/contents.ts'
import {
  describeChain,
  describeCoverage,
  describeInstances,
  describeVersions,
  RECENT_DAYS,
} from '../../../api-types/contents-text.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { plain } from '../../../client/plain.ts'
import { formatGa } from '../../../maven/index.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { comparisonHint } from '../advisories/comparison-hint.ts'
import { describeSet } from '../advisories/set-status.ts'

/**
 * Implements `aether affected`. The target is an advisory, such as `CVE-2021-44228`, or a library,
 * such as `g:a:[2.0,2.17.1)`.
 */
export async function affected(
  target: string,
  { limit }: { readonly limit?: number },
  session: Session,
): CommandOutcome {
  const input = { target, repository: session.repository, limit }
  const found = await callAdmin(session, ARTIFACT_REPO, getAffected, input)
  return found.ok ? ok({ data: found.value, text: describeAffected(found.value) }) : found
}

/** Formats the matches by section, followed by notes on what the search may have missed. */
export function describeAffected(result: Affected): string {
  const { records = [], advisories } = result
  const titles = records.map(({ id, aliases, severity, summary }) =>
    plain(`${[id, ...aliases].join(', ')} (${severity}): ${summary}`),
  )
  const notes = describeCoverage(result).map(plain)
  if (advisories !== undefined) notes.push(describeSet(advisories, Date.now()))
  notes.push(...comparisonHint(result.upgrades))
  const sections = [
    titles.join('\n'),
    runningSection(result),
    hostedSection(result),
    suspectsSection(result),
    downloadsSection(result),
    notes.join('\n'),
  ]
  return sections.filter(Boolean).join('\n\n')
}

function runningSection({ running }: Affected): string {
  if (running.length === 0) return 'Running: none found'
  const rows = running.map((match) => [
    `${match.blueprint}.${match.slice}`,
    match.artifact,
    describeInstances(match),
    ...libraryCells(match.library),
  ])
  const slices = showCount(new Set(rows.map(([name]) => name)).size, 'slice')
  const instances = new Set(running.flatMap((match) => match.instances.map(({ id }) => id)))
  const table = plainTable(['slice', 'artifact', 'instances', 'library', 'how'], rows)
  return `Running: ${showCount(instances.size, 'instance')} of ${slices}\n${table}`
}

function hostedSection({ hosted, totalArtifacts, next, coverage }: Affected): string {
  const indexed = showCount(coverage.versions - coverage.notIndexed, 'indexed version')
  if (hosted.length === 0) return `Hosted: none found in ${indexed}`
  const rows = hosted.map((match) => [
    formatGa(match),
    describeVersions(match),
    match.repository,
    ...libraryCells(match.library),
  ])
  const lines = [
    `Hosted: ${showCount(totalArtifacts, 'artifact')}`,
    plainTable(['artifact', 'versions', 'repository', 'library', 'how'], rows),
  ]
  if (next !== undefined) {
    lines.push(`Showing the first ${next}. See all: --limit ${shellWord(totalArtifacts)}`)
  }
  return lines.join('\n')
}

function suspectsSection({ suspects = [], totalSuspects = 0 }: Affected): string {
  if (suspects.length === 0) return ''
  const rows = suspects.map((suspect) => [
    suspect.holder,
    abbreviateList(suspect.versions),
    suspect.repository ?? '(running)',
    suspect.package,
    suspect.chain.join(' → '),
  ])
  const lines = [
    "These artifacts have classes in the library's packages, but the library version is unknown:",
    plainTable(['in', 'versions', 'repository', 'package', 'where'], rows),
  ]
  if (totalSuspects > rows.length) lines.push(`See all: --limit ${shellWord(totalSuspects)}`)
  return lines.join('\n')
}

function downloadsSection({ downloads }: Affected): string {
  const title = `Downloaded in the last ${RECENT_DAYS} days`
  if (downloads.length === 0) return `${title}: none found`
  const rows = downloads.map(({ library, repository, downloads, lastUsedMs, users }) => [
    withoutGroupId(library),
    repository,
    String(downloads),
    formatUtcMinute(lastUsedMs),
    users?.map(({ name }) => name).join(', ') ?? '(not shown to you)',
  ])
  return `${title}:\n${plainTable(['library', 'repository', 'downloads', 'last (UTC)', 'by'], rows)}`
}

function withoutGroupId(coordinates: string): string {
  return coordinates.slice(coordinates.indexOf(':') + 1)
}

function libraryCells(library: Match): string[] {
  return [`${library.artifactId}:${library.version}`, describeChain(library)]
}
