import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import {
  listOutsideReleases,
  openStageRun,
  type ShownStage,
  type Stage,
  type StageChecks,
} from '../../../api-types/stages.ts'
import { stageCommand } from '../../../api-types/stages-text.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { inPrivateDirectory } from '../../../build-tools/run-build.ts'
import { runWithoutSbtServer } from '../../../build-tools/sbt-server.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { type RunTarget, stagedBuild } from './build.ts'
import { findBypassing } from './bypassing.ts'
import { drop, type OpenFlags, openInput, publish, readStage, reportStage } from './stage.ts'

export type RunFlags = OpenFlags & StageChecks & { readonly hold?: true }

/** Runs `aether stage run`. If the build fails, the command exits with the build's exit code. */
export async function runStaged(
  words: readonly string[],
  flags: RunFlags,
  session: Session,
): CommandOutcome {
  const opened = await openRun(flags, session)
  if (!opened.ok) return opened
  const { stage, target } = opened.value
  const destination = target.repository === undefined ? '' : ` for ${target.repository}`
  session.environment.stderr.write(
    `aether: ${plain(`deploying to stage ${stage.id}${destination}`)}\n`,
  )
  const onLeftover = (text: string) => warn(session, text)
  const buildResult = await inPrivateDirectory('aether-stage-', onLeftover, async (directory) => {
    const build = await stagedBuild(target, words, session, directory)
    return build.ok ? runWithoutSbtServer(build.value, session, onLeftover) : build
  })
  const releasedOutside = buildResult.ok ? await reportOutsideReleases(stage, session) : undefined
  const outcome =
    buildResult.ok && buildResult.value === 0
      ? await finish(stage, flags, session)
      : await abandon(stage, buildResult, session)
  return outcome.ok
    ? ok({ ...outcome.value, data: { ...outcome.value.data, releasedOutside } })
    : err({ ...outcome.error, data: { ...outcome.error.data, releasedOutside } })
}

type OpenedRun = { readonly stage: Stage; readonly target: RunTarget }

async function openRun(flags: RunFlags, session: Session): Promise<Result<OpenedRun, Failure>> {
  const input = await openInput(flags, session)
  const run = await callAdmin(session, ARTIFACT_REPO, openStageRun, {
    ...input,
    failOn: flags.failOn,
  })
  if (!run.ok) return run
  const stage = run.value
  const { id, path, destinations } = stage
  const { server } = session
  const isExplicit = session.repository !== undefined
  const repository = isExplicit ? stage.repository : undefined
  // The build runs on this machine, which may be unable to reach `public_url`.
  const url = server.url + path
  const target = { id, url, token: server.token, isExplicit, repository, destinations }
  return ok({ stage, target })
}

/**
 * Warns about releases that bypassed the stage. They are not an error, because a concurrent job may
 * use the same token.
 */
async function reportOutsideReleases({ id }: Stage, session: Session) {
  const found = await callAdmin(session, ARTIFACT_REPO, listOutsideReleases, { id })
  if (!found.ok) {
    warn(session, `Could not check whether any releases bypassed the stage: ${found.error.message}`)
    return undefined
  }
  const { releases, hasMore } = found.value
  if (releases.length === 0) return releases
  warn(
    session,
    'These artifacts were released outside the stage. They came from your account or a --with name, but possibly from another build:',
  )
  const lines = releases.map(({ artifact, repository }) => `${artifact} in ${repository}`)
  if (hasMore) lines.push('and more')
  for (const line of lines) session.environment.stderr.write(`  ${plain(line)}\n`)
  return releases
}

/** Drops the stage after a build that failed or could not start. */
async function abandon(
  stage: Stage,
  buildResult: Result<number, Failure>,
  session: Session,
): CommandOutcome {
  const { id } = stage
  const dropped = await dropOrWarn(stage, session)
  if (!buildResult.ok) return buildResult
  const exitCode = buildResult.value
  const text = plain(
    `The build failed (exit code ${exitCode}), so stage ${id} was not published. Run the whole build again: a resumed build would lack the earlier modules.`,
  )
  return ok({ data: { ...dropped, exitCode }, text, exitCode })
}

/**
 * Publishes or holds the stage after a successful build. A stage with problems stays open, because
 * some problems can be fixed.
 */
async function finish(stage: Stage, flags: RunFlags, session: Session): CommandOutcome {
  const details = await readStage(stage.id, flags.hold ? flags : {}, session)
  if (!details.ok) return err(withStageId(details.error, stage, flags))
  if (details.value.state === 'open' && details.value.files === 0) {
    return err({ ...NOTHING_DEPLOYED, data: await dropOrWarn(stage, session) })
  }
  const bypassing = await findBypassing(details.value, session)
  if (!bypassing.ok) return err(withStageId(bypassing.error, stage, flags))
  if (bypassing.value.length > 0) return err(bypassFailure(details.value, bypassing.value, flags))
  if (flags.hold) return ok(await reportStage(details.value, flags, session))
  const published = await publish(stage.id, flags, session)
  return published.ok ? published : err(withStageId(published.error, stage, flags))
}

const NOTHING_DEPLOYED = refused(
  'The build succeeded, but deployed nothing to the stage. Either the build has no release to deploy, or its uploads bypassed the stage',
  'Use a goal such as deploy or publish, and a version that is not a SNAPSHOT. Tools other than Maven and Gradle can reach the stage in two ways: send $AETHER_TOKEN as their token, or upload to $AETHER_STAGE_URL.',
)

function bypassFailure(
  stage: ShownStage,
  artifacts: readonly string[],
  checks: StageChecks,
): Failure {
  const { id, repository } = stage
  return {
    kind: 'refused',
    message: `Stage ${id} was not published, since the build bypassed it. These modules are already in '${repository}':`,
    lines: artifacts,
    next: `Configure the plugin that deploys these modules to use the URL in AETHER_STAGE_URL. To publish the rest: ${stageCommand('publish', id, checks)}`,
    data: stage,
  }
}

/** Adds the stage id to a failure, so that users and scripts can continue without rebuilding. */
function withStageId(failure: Failure, { id }: Stage, checks: StageChecks): Failure {
  const next =
    failure.next ?? `You do not need to rebuild. See: ${stageCommand('show', id, checks)}`
  return { ...failure, next, data: { id } }
}

async function dropOrWarn(stage: Stage, session: Session): Promise<Stage> {
  const dropped = await drop(stage.id, session)
  if (dropped.ok) return dropped.value.data
  const command = `aether stage drop ${shellWord(stage.id)}`
  warn(
    session,
    `${dropped.error.message}; wait for the stage to expire, or drop it now: ${command}`,
  )
  return stage
}
