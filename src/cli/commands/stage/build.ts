/** Makes a build deploy to a stage, without a change to its project. It resolves as it always does. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import {
  gradleStageScript,
  type StageTarget,
} from '../../../base/build-settings/gradle-stage-scripts.ts'
import { ok, type Result } from '../../../base/result.ts'
import { withStageMarker } from '../../../base/stage-marker.ts'
import type { Variables } from '../../../build-tools/installations.ts'
import { isMavenProgram } from '../../../build-tools/maven-command.ts'
import {
  type BuildCommand,
  gradleHomeIn,
  isGradleProgram,
  writeSecret,
} from '../../../build-tools/run-build.ts'
import type { Failure } from '../../../client/failure.ts'
import type { Session } from '../../session/session.ts'
import { stagedMavenBuild } from './maven-build.ts'

export type RunTarget = StageTarget & {
  readonly id: string
  /** False for a server before 0.6.0, which would reject a token with a marker. */
  readonly readsMarkers: boolean
}

const AES_KEY_BYTES = 16

/** `directory` is for the files that this takes, which contain the token. */
export async function deployingTo(
  target: RunTarget,
  words: readonly string[],
  session: Session,
  directory: string,
): Promise<Result<BuildCommand, Failure>> {
  const [program = '', ...args] = words
  const env = variablesFor(target, session.environment.env)
  const script = gradleStageScript(target)
  if (isGradleProgram(program)) {
    const file = join(directory, 'stage.gradle')
    await writeSecret(file, script)
    return ok({ words: [program, '--init-script', file, ...args], env })
  }
  const forMaven = await stagedMavenBuild(target, { words, env }, session, directory)
  if (!forMaven.ok || isMavenProgram(program)) return forMaven
  // A script may start either tool. A daemon of Gradle must not outlive its home.
  const home = await gradleHomeIn(directory, env, script, (name) => name !== 'daemon')
  // Gradle refuses to keep the key of its configuration cache behind a link, as `caches` is there.
  const key = env['GRADLE_ENCRYPTION_KEY'] || randomBytes(AES_KEY_BYTES).toString('base64')
  return ok({
    words,
    env: { ...forMaven.value.env, GRADLE_USER_HOME: home, GRADLE_ENCRYPTION_KEY: key },
  })
}

/** Marks `AETHER_TOKEN` if it is this server's token. A build without that variable gets none. */
function variablesFor({ id, url, token, readsMarkers }: RunTarget, usual: Variables): Variables {
  const env = { ...usual, AETHER_STAGE_URL: url }
  const isMarked = readsMarkers && token !== undefined && usual['AETHER_TOKEN']?.trim() === token
  return isMarked ? { ...env, AETHER_TOKEN: withStageMarker(token, id) } : env
}
