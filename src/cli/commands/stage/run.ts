import type { ShownStage, Stage, StageChecks } from '../../../api-types/stages.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { inPrivateDirectory, runBuild } from '../../../build-tools/run-build.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { deployingTo } from './build.ts'
import { findBypassing } from './bypassing.ts'
import { drop, type OpenFlags, open, publish, read, reportOf } from './stage.ts'

export type RunFlags = OpenFlags & StageChecks & { readonly hold?: true }

/** `aether stage run -- mvn deploy`. A build that fails gives the command its exit code. */
export async function runStaged(
  words: readonly string[],
  flags: RunFlags,
  session: Session,
): Outcome {
  const opened = await open(flags, session)
  if (!opened.ok) return opened
  const stage = opened.value.data
  const { id, repository } = stage
  // The build runs on this machine, which may not reach `public_url`.
  const url = session.server.url + stage.path
  const { environment, server } = session
  environment.stderr.write(`aether: ${plain(`deploying to stage ${id} for ${repository}`)}\n`)
  const ran = await inPrivateDirectory('aether-stage-', async (directory) => {
    const target = { url, repository, token: server.token }
    return runBuild(await deployingTo(target, words, environment, directory), session)
  })
  if (ran.ok && ran.value === 0) return finish(stage, flags, session)
  const dropped = await dropOrWarn(stage, session)
  if (!ran.ok) return ran
  const exitCode = ran.value
  const text = plain(`The build failed (${exitCode}), so stage ${id} was not published.`)
  return ok({ data: { ...dropped, exitCode }, text, exitCode })
}

/** After a build that has succeeded. A stage with faults stays open, since some can be mended. */
async function finish(stage: Stage, flags: RunFlags, session: Session): Outcome {
  const shown = await read(stage.id, flags.hold ? flags : {}, session)
  if (!shown.ok) return err(withStage(shown.error, stage))
  if (shown.value.state === 'open' && shown.value.files === 0) {
    return err({ ...NOTHING_DEPLOYED, data: await dropOrWarn(stage, session) })
  }
  const bypassing = await findBypassing(shown.value, session)
  if (!bypassing.ok) return err(withStage(bypassing.error, stage))
  if (bypassing.value.length > 0) return err(bypassed(shown.value, bypassing.value))
  if (flags.hold) return ok(await reportOf(shown.value, session))
  const published = await publish(stage.id, flags, session)
  return published.ok ? published : err(withStage(published.error, stage))
}

const NOTHING_DEPLOYED = refused(
  'The build succeeded, but deployed nothing to its stage: it does not deploy, or it went around the stage',
  'Use a goal such as deploy or publish. A plugin or script with a URL of its own has to take it from the variable AETHER_STAGE_URL.',
)

function bypassed(stage: ShownStage, artifacts: readonly string[]): Failure {
  const { id, repository } = stage
  return {
    kind: 'refused',
    message: `Stage ${id} was not published, since the build went around it. These modules are in '${repository}' already:`,
    lines: artifacts,
    next: `Remove the repository from the configuration of their deploy plugin. To publish the rest: aether stage publish ${shellWord(id)}`,
    data: stage,
  }
}

/** Scripts and people need the id to go on without another build. */
function withStage(failure: Failure, { id }: Stage): Failure {
  const next = failure.next ?? `The build need not be repeated: aether stage show ${shellWord(id)}`
  return { ...failure, next, data: { id } }
}

async function dropOrWarn(stage: Stage, session: Session): Promise<Stage> {
  const dropped = await drop(stage.id, session)
  if (dropped.ok) return dropped.value.data
  const command = `aether stage drop ${shellWord(stage.id)}`
  warn(session, `${dropped.error.message}; the stage will expire, or drop it: ${command}`)
  return stage
}
