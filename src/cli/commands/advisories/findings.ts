import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Finding, Severity } from '../../../api-types/advisories.ts'
import {
  commonName,
  describeHosted,
  firstOf,
  isAtLeast,
  NO_ADVISORIES,
} from '../../../api-types/advisories-text.ts'
import {
  checkJar,
  checkVersion,
  type LocatedFinding,
  listFindings,
} from '../../../api-types/findings.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { utf8 } from '../../../base/bytes.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { callAdmin, callRepository } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { readLocalJar } from '../../input/local-jar.ts'
import { badUsage, refused } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { describeSet } from './set-status.ts'

export type ListFlags = { readonly running?: true; readonly limit?: number }
export type CheckFlags = { readonly failOn?: Severity }

/** A shaded jar may have hundreds of unknown packages. `--json` has all. */
const DOUBTS_SHOWN = 10

const HEADINGS = ['severity', 'advisory', 'library', 'fixed in']

/** `aether advisories list --running` */
export async function list(flags: ListFlags, session: Session): Outcome {
  const { repository } = session
  const listed = await callAdmin(session, ARTIFACT_REPO, listFindings, { ...flags, repository })
  if (!listed.ok) return listed
  const { findings, total, dismissed, doubts, advisories } = listed.value
  if (advisories === undefined) return err(refused(NO_ADVISORIES))
  const rows = findings.map((it) => [...cellsOf(it), firstOf(it.running), describeHosted(it)])
  const headings = [...HEADINGS, 'running', ...(flags.running ? [] : ['hosted'])]
  const [worst] = findings
  const lines = [
    ...(worst ? [plainTable(headings, rows)] : []),
    ...(total > rows.length
      ? [`and ${total - rows.length} more: --limit ${shellWord(total)}`]
      : []),
    `${countsText(total, dismissed)}.`,
    ...doubts.map(plain),
    describeSet(advisories, Date.now()),
    ...(worst
      ? [`See how they get it: aether affected ${shellWord(commonName(worst.advisory))}`]
      : []),
  ]
  return ok({ data: listed.value, text: lines.join('\n') })
}

/** `aether advisories check com.acme:shop:1.4 --fail-on high`, or with a jar's path */
export async function check(target: string, { failOn }: CheckFlags, session: Session): Outcome {
  const checked = await ask(target, session)
  if (!checked.ok) return checked
  const { findings, components, doubts, advisories } = checked.value
  if (advisories === undefined) return err(refused(NO_ADVISORIES))
  const open = findings.filter(({ dismissal }) => dismissal === undefined)
  const failing = open.filter(({ advisory }) => failOn && isAtLeast(advisory.severity, failOn))
  const rows = open.map((it) => [...cellsOf(it), it.where])
  const counts = countsText(open.length, findings.length - open.length)
  const lines = [
    ...(rows.length > 0 ? [plainTable([...HEADINGS, 'where'], rows)] : []),
    ...findings.flatMap(dismissalText),
    plain(`${counts} in ${showCount(components, 'known component')} of ${target}.`),
    ...doubts.slice(0, DOUBTS_SHOWN).map((doubt) => plain(`Not checked: ${doubt}`)),
    ...(doubts.length > DOUBTS_SHOWN ? [`Not checked: ${doubts.length - DOUBTS_SHOWN} more`] : []),
    describeSet(advisories, Date.now()),
    ...(failing.length > 0 ? [`Failed: ${failing.length} of them ${failOn} or worse.`] : []),
  ]
  const data = { ...checked.value, failing: failing.length }
  return ok({ data, text: lines.join('\n'), exitCode: failing.length > 0 ? 1 : 0 })
}

async function ask(target: string, session: Session) {
  const { server, repository, environment } = session
  const path = resolve(environment.cwd, target)
  const [groupId, artifactId, version, ...rest] = target.split(':')
  if (existsSync(path) || /[\\/]|\.[jwe]ar$/.test(target) || artifactId === undefined) {
    if (repository !== undefined) warn(session, '--repository has no effect on a file')
    const inventory = await readLocalJar(path)
    if (!inventory.ok) return inventory
    return callRepository(server, checkJar, {}, utf8(JSON.stringify(inventory.value)))
  }
  if (!version || rest.length > 0) {
    return err(badUsage(`"${target}" is no file and no version`, 'Write group:artifact:version.'))
  }
  const input = { artifact: `${groupId}:${artifactId}`, version, repository }
  return callAdmin(session, ARTIFACT_REPO, checkVersion, input)
}

function cellsOf({ advisory, component, fixedIn }: Finding): string[] {
  return [advisory.severity, commonName(advisory), component, fixedIn ?? 'none']
}

function countsText(open: number, dismissed: number): string {
  const findings = open === 0 ? 'No findings' : showCount(open, 'finding')
  return dismissed === 0 ? findings : `${findings} (and ${dismissed} dismissed)`
}

function dismissalText({ advisory, component, dismissal }: LocatedFinding): string[] {
  if (dismissal === undefined) return []
  const until = new Date(dismissal.untilMs).toISOString().slice(0, 10)
  return [
    plain(`Dismissed until ${until}: ${commonName(advisory)} in ${component}: ${dismissal.reason}`),
  ]
}
