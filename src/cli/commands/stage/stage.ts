import { setTimeout as sleep } from 'node:timers/promises'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import {
  dropStage,
  listStages,
  openStage,
  type PublishedStage,
  publishStage,
  type ShownStage,
  type Stage,
  type StageChecks,
  showStage,
} from '../../../api-types/stages.ts'
import { stageCommand } from '../../../api-types/stages-text.ts'
import { whoAmI } from '../../../api-types/users.ts'
import { deployFlag } from '../../../base/build-settings/maven.ts'
import { DEFAULT_ID } from '../../../base/build-settings/snippet.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { callApi } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { fetchPublicUrl } from '../../../client/public-url.ts'
import { Server } from '../../../client/server.ts'
import { PermissionIndex } from '../../../slice/index.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import { savedLogin, savedToken } from '../../session/kept-tokens.ts'
import type { Report, Session } from '../../session/session.ts'
import { showAmount } from '../lifecycle/format.ts'
import { listBuildTokens } from '../setup/build-token.ts'

export type OpenFlags = { readonly with?: readonly string[] }
export type ListFlags = { readonly all?: true }

/** Retry limit. Together, the retries outlast a failover or a node restart. */
const RETRIES_MAX = 15
const RETRY_DELAY_MS = 2_000

async function stageUrl({ server }: Session, { path }: Stage): Promise<string> {
  return (await fetchPublicUrl(server)) + path
}

export async function openInput(flags: OpenFlags, session: Session) {
  const sharedWith = new Set([...(flags.with ?? []), ...(await findOwnBuilds(session))])
  return { repository: session.repository, with: [...sharedWith] }
}

/**
 * Returns the names under which this user's builds deploy, if commands use the token that the node
 * saved: `anonymous` on an open server, and otherwise the tokens that `setup` has created.
 */
async function findOwnBuilds({ server, environment }: Session): Promise<readonly string[]> {
  const { url, token } = server
  if (token === undefined || token !== savedToken(url, environment.env)) return []
  const anonymous = await callApi(new Server(url, undefined, () => {}), whoAmI)
  const permissions = new PermissionIndex(anonymous.ok ? anonymous.value.permissions : [])
  if (permissions.find('deploy', {}) !== undefined) return ['anonymous']
  return token === savedLogin(url, environment.env) ? [] : listBuildTokens(server)
}

/** Runs `aether stage open`. */
export async function open(flags: OpenFlags, session: Session) {
  const input = await openInput(flags, session)
  const opened = await callAdmin(session, ARTIFACT_REPO, openStage, input)
  if (!opened.ok) return opened
  const { id, repository, expiresMs } = opened.value
  const url = await stageUrl(session, opened.value)
  const lines = [
    `Opened stage ${id} for ${repository}. It expires on ${formatUtcMinute(expiresMs)} UTC.`,
    `Deploy to: ${url}`,
    `With Maven: mvn deploy ${shellWord(deployFlag({ id: DEFAULT_ID, url }))}`,
    `Then: aether stage publish ${shellWord(id)}`,
  ]
  return ok({ data: { ...opened.value, url }, text: joinPlainLines(lines) })
}

/** Runs `aether stage list`. */
export async function list({ all }: ListFlags, session: Session) {
  const input = { repository: session.repository, all }
  const listed = await callAdmin(session, ARTIFACT_REPO, listStages, input)
  if (!listed.ok) return listed
  const publicUrl = await fetchPublicUrl(session.server)
  const stages = listed.value.stages.map((stage) => ({ ...stage, url: publicUrl + stage.path }))
  const rows = stages.map(({ id, state, repository, artifact = '', openedBy, openedMs }) => [
    id,
    state,
    repository,
    artifact,
    openedBy,
    formatUtcMinute(openedMs),
  ])
  const headings = ['stage', 'state', 'repository', 'has', 'opened by', 'opened (UTC)']
  const emptyMessage = 'You have no open stages. To open one: aether stage open'
  return ok({ data: { stages }, text: rows.length > 0 ? plainTable(headings, rows) : emptyMessage })
}

/** Runs `aether stage show`. Exits with 1 if the stage has problems. */
export async function show(stage: string, checks: StageChecks, session: Session) {
  const shown = await readStage(stage, checks, session)
  return shown.ok ? ok(await reportStage(shown.value, checks, session)) : shown
}

export function readStage(stage: string, checks: StageChecks, session: Session) {
  return callAdmin(session, ARTIFACT_REPO, showStage, inputOf(stage, checks))
}

/** Builds the report for a stage, and prints the stage's warnings. */
export async function reportStage(
  shown: ShownStage,
  checks: StageChecks,
  session: Session,
): Promise<Report> {
  const { id, repository, state, outcome, openedBy, expiresMs, faults, warnings } = shown
  for (const warning of warnings) warn(session, warning)
  const url = await stageUrl(session, shown)
  const problemLines = faults.map(({ detail }) => `  ${detail}`)
  const verdict =
    faults.length === 0
      ? [`No problems found. To publish it: ${stageCommand('publish', id, checks)}`]
      : [`It has ${showCount(faults.length, 'problem')}:`, ...problemLines]
  const details = [
    `URL: ${url}`,
    `It can be used by ${[openedBy, ...shown.with].join(', ')}, and expires on ${formatUtcMinute(expiresMs)} UTC.`,
    ...(shown.failOn
      ? [`It is published with --fail-on ${shellWord(shown.failOn)} by default.`]
      : []),
    ...artifactLines(shown),
    `To build a project against it: aether stage test ${shellWord(id)} -- mvn verify`,
    ...verdict,
  ]
  const head = `Stage ${id} for ${repository} is ${state}${outcome ? `: ${outcome}` : ''}.`
  const text = joinPlainLines([head, ...(state === 'open' ? details : artifactLines(shown))])
  return { data: { ...shown, url }, text, exitCode: faults.length > 0 ? 1 : 0 }
}

/**
 * Runs `aether stage publish`. The request is idempotent, so it is retried to survive a failover.
 */
export async function publish(stage: string, checks: StageChecks, session: Session) {
  const input = inputOf(stage, checks)
  const call = () => callAdmin(session, ARTIFACT_REPO, publishStage, input)
  let published = await call()
  for (let retries = 0; !published.ok && isTransient(published.error); retries++) {
    if (retries === RETRIES_MAX) {
      const next = `The release is published either completely or not at all. To find out whether it was published, run this again: ${stageCommand('publish', input.id, checks)}`
      return err<Failure>({ ...published.error, next })
    }
    if (retries === 0) warn(session, `${published.error.message}; trying again`)
    await sleep(RETRY_DELAY_MS)
    published = await call()
  }
  if (!published.ok) return published
  const { id, repository, artifacts, warnings } = published.value
  for (const warning of warnings) warn(session, warning)
  const head = `Stage ${id} is published in ${repository} (${showAmount(published.value)})`
  const lines = [head + (artifacts.length > 0 ? ':' : '.'), ...artifactLines(published.value)]
  return ok({ data: published.value, text: joinPlainLines(lines) })
}

/** Runs `aether stage drop`. */
export async function drop(stage: string, session: Session) {
  const dropped = await callAdmin(session, ARTIFACT_REPO, dropStage, { id: parseStageId(stage) })
  if (!dropped.ok) return dropped
  return ok({ data: dropped.value, text: plain(`Dropped stage ${dropped.value.id}.`) })
}

function inputOf(stage: string, { allowSnapshots, failOn, allowUnchecked }: StageChecks) {
  return { id: parseStageId(stage), allowSnapshots, failOn, allowUnchecked }
}

/** Returns the stage id from an argument that is either an id or a stage URL. */
export function parseStageId(stage: string): string {
  return /stage-(\w+)\/?$/.exec(stage)?.[1] ?? stage
}

function isTransient({ kind, statusCode = 0 }: Failure): boolean {
  return kind === 'no-connection' || [502, 503, 504].includes(statusCode)
}

function artifactLines({ artifacts }: PublishedStage): string[] {
  return artifacts.map((each) => `  ${each.artifact} (${showAmount(each)})`)
}

function joinPlainLines(lines: readonly string[]): string {
  return lines.map(plain).join('\n')
}
