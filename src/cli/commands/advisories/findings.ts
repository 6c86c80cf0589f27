import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Finding, Severity } from '../../../api-types/advisories.ts'
import {
  abbreviateList,
  allFindings,
  commonName,
  describeHosted,
  isAtLeast,
  NO_ADVISORIES,
} from '../../../api-types/advisories-text.ts'
import {
  type AdvisoryCheck,
  checkJar,
  checkVersion,
  type ListedLibrary,
  type LocatedFinding,
  listFindings,
  type SentInventory,
} from '../../../api-types/findings.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { describeUpgrades, libraryOf } from '../../../api-types/upgrades-text.ts'
import { utf8 } from '../../../base/bytes.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { formatGa } from '../../../maven/index.ts'
import { readLocalJar } from '../../input/local-jar.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { comparisonHint } from './comparison-hint.ts'
import { describeSet } from './set-status.ts'

export type ListFlags = {
  readonly running?: true
  readonly all?: true
  readonly latest?: true
  readonly limit?: number
}
export type CheckFlags = {
  readonly failOn?: Severity
  readonly allowUnchecked?: true
  readonly strict?: true
  readonly as?: string
}

/**
 * Limit on printed gaps (parts that could not be checked), since a shaded jar may have hundreds of
 * unknown packages. `--json` lists all.
 */
const GAPS_SHOWN_MAX = 10

const LIBRARY_HEADINGS = ['severity', 'library', 'upgrade', 'advisories', 'running']
const FINDING_HEADINGS = ['severity', 'advisory', 'library', 'fixed in', 'where']

const OLDER_VERSIONS_OMITTED =
  "Only each artifact's latest release is listed. For older versions, add --all."

const UNREAD =
  'a dependency or file could not be read, so findings may be missing. ' +
  "To store missing dependencies, build with an empty local cache against the repository 'public'. " +
  'To accept an incomplete check, add --allow-unchecked'

/** Runs `aether advisories list`. */
export async function list({ all, latest, ...flags }: ListFlags, session: Session): CommandOutcome {
  const isLatestOnly = latest || (!all && !flags.running && !session.json)
  const input = { ...flags, latest: isLatestOnly || undefined, repository: session.repository }
  const listed = await callAdmin(session, ARTIFACT_REPO, listFindings, input)
  if (!listed.ok) return listed
  const { findings, total, dismissed, doubts, advisories } = listed.value
  if (advisories === undefined) return err(refused(NO_ADVISORIES))
  const { libraries = [], totalLibraries: totalRows = 0 } = listed.value
  const rows = libraries.map(libraryCells)
  const headings = [...LIBRARY_HEADINGS, ...(flags.running ? [] : ['hosted'])]
  const [worst] = findings
  const lines = worst ? [plainTable(headings, rows)] : []
  if (totalRows > rows.length) {
    lines.push(`and ${totalRows - rows.length} more: --limit ${shellWord(totalRows)}`)
  }
  lines.push(
    `${countsText(total, dismissed)}.`,
    ...(isLatestOnly ? [OLDER_VERSIONS_OMITTED] : []),
    ...doubts.map(plain),
    describeSet(advisories, Date.now()),
  )
  if (worst) {
    const name = commonName(worst.advisory)
    lines.push(`See how the artifacts are affected: aether affected ${shellWord(name)}`)
  }
  lines.push(...comparisonHint(libraries.flatMap(({ upgrades }) => upgrades)))
  return ok({ data: listed.value, text: lines.join('\n') })
}

/** Runs `aether advisories check` on a stored version or a local archive. */
export async function check(target: string, flags: CheckFlags, session: Session): CommandOutcome {
  if (flags.allowUnchecked && !flags.failOn)
    return err(badUsage('--allow-unchecked needs --fail-on'))
  const checked = await requestCheck(target, flags, session)
  if (!checked.ok) return checked
  const { components, doubts, advisories } = checked.value
  if (advisories === undefined) return err(refused(NO_ADVISORIES))
  const findings = allFindings(checked.value)
  const open = findings.filter(({ dismissal }) => dismissal === undefined)
  const { failing, failures } = evaluateCheck(checked.value, open, flags)
  const rows = open.map((it) => [...findingCells(it), it.where])
  const counts = countsText(open.length, findings.length - open.length)
  const lines = [
    ...(rows.length > 0 ? [plainTable(FINDING_HEADINGS, rows)] : []),
    ...upgradeLines(checked.value),
    ...comparisonHint(checked.value.upgrades),
    ...findings.flatMap(dismissalText),
    plain(`${counts} in ${showCount(components, 'known component')} of ${target}.`),
    ...gapLines(doubts),
    describeSet(advisories, Date.now()),
    ...failures.map((failure) => `Failed: ${failure}.`),
  ]
  const data = { ...checked.value, failing, failures }
  return ok({ data, text: lines.join('\n'), exitCode: failures.length > 0 ? 1 : 0 })
}

/** Returns the number of findings that fail the check, and every reason why the check fails. */
function evaluateCheck(
  { doubts, worstGap }: AdvisoryCheck,
  open: readonly Finding[],
  { failOn, strict, allowUnchecked }: CheckFlags,
) {
  const threshold = failOn ?? (strict ? 'low' : undefined)
  const failsCheck = ({ advisory, isProbable }: Finding) => {
    if (threshold === undefined) return false
    if (isProbable && !strict) return false
    return isAtLeast(advisory.severity, threshold)
  }
  const failing = open.filter(failsCheck).length
  const failures: string[] = []
  if (failing > 0) failures.push(`${failing} of them ${threshold} or worse`)
  if (worstGap === 'aborted') {
    failures.push('the scan was aborted, so findings may be missing')
  } else if (strict && doubts.length > 0) {
    failures.push(`${showCount(doubts.length, 'gap')}, and --strict allows none`)
  } else if (worstGap === 'unread' && failOn && !allowUnchecked) {
    failures.push(UNREAD)
  }
  return { failing, failures }
}

function requestCheck(target: string, flags: CheckFlags, session: Session) {
  const path = resolve(session.environment.cwd, target)
  const looksLikePath = /[\\/]|\.[jwe]ar$/.test(target) || !target.includes(':')
  const request = { as: flags.as, fetchMissing: flags.failOn ? true : flags.strict }
  if (existsSync(path) || looksLikePath) return checkLocalFile(path, request, session)
  return checkStoredVersion(target, request, session)
}

type CheckRequest = Pick<SentInventory, 'as' | 'fetchMissing'>

async function checkLocalFile(path: string, { as, fetchMissing }: CheckRequest, session: Session) {
  const { server, repository } = session
  if (repository !== undefined) {
    warn(session, '--repository is ignored when checking a local file')
  }
  const inventory = await readLocalJar(path)
  if (!inventory.ok) return inventory
  const body = utf8(JSON.stringify({ ...inventory.value, as, fetchMissing }))
  return callRepository(server, checkJar, {}, body)
}

async function checkStoredVersion(
  target: string,
  { as, fetchMissing }: CheckRequest,
  session: Session,
) {
  const { repository } = session
  if (as !== undefined) return err(badUsage('--as can only be used when checking a local file'))
  const [groupId = '', artifactId = '', version, ...rest] = target.split(':')
  if (!version || rest.length > 0) {
    return err(
      badUsage(
        `"${target}" is neither an existing file nor an artifact version`,
        'Specify group:artifact:version.',
      ),
    )
  }
  const input = { artifact: formatGa({ groupId, artifactId }), version, repository }
  return callAdmin(session, ARTIFACT_REPO, checkVersion, { ...input, fetchMissing })
}

function libraryCells(listed: ListedLibrary): string[] {
  const { severity, library, isProbable, upgrades, advisories, running } = listed
  return [
    severity,
    isProbable ? `${library} (probable)` : library,
    describeUpgrades(upgrades),
    abbreviateList(advisories.map(commonName), 1),
    abbreviateList(running),
    describeHosted(listed),
  ]
}

function gapLines(doubts: readonly string[]): string[] {
  const lines = doubts.slice(0, GAPS_SHOWN_MAX).map((doubt) => plain(`Not checked: ${doubt}`))
  if (doubts.length > GAPS_SHOWN_MAX) {
    const omitted = showCount(doubts.length - GAPS_SHOWN_MAX, 'more item was', 'more items were')
    lines.push(`${omitted} not checked; --json lists them all`)
  }
  return lines
}

function upgradeLines({ upgrades = [] }: AdvisoryCheck): string[] {
  return upgrades
    .filter(({ to }) => to !== undefined)
    .map((it) => plain(`Upgrade ${libraryOf(it.component)}: ${describeUpgrades([it])}`))
}

function findingCells({ advisory, component, fixedIn, isProbable }: Finding): string[] {
  const library = isProbable ? `${component} (probable)` : component
  return [advisory.severity, commonName(advisory), library, fixedIn ?? 'none']
}

function countsText(open: number, dismissed: number): string {
  const findings = open === 0 ? 'No findings' : showCount(open, 'finding')
  return dismissed === 0 ? findings : `${findings} (and ${dismissed} dismissed)`
}

function dismissalText({ advisory, component, dismissal }: LocatedFinding): string[] {
  if (dismissal === undefined) return []
  const until = formatUtcDate(dismissal.untilMs)
  return [
    plain(`Dismissed until ${until}: ${commonName(advisory)} in ${component}: ${dismissal.reason}`),
  ]
}
