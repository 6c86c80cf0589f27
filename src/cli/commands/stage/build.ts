/**
 * Redirects a build's deploys to a stage, without changing the project or its dependency
 * resolution.
 */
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
  createGradleHome,
  isGradleProgram,
  writeSecret,
} from '../../../build-tools/run-build.ts'
import type { Failure } from '../../../client/failure.ts'
import type { Session } from '../../session/session.ts'
import { stagedMavenBuild } from './maven-build.ts'

export type RunTarget = StageTarget & { readonly id: string }

const AES_KEY_BYTES = 16

/**
 * Returns the build command, adapted to deploy to the stage. Writes temporary files, which contain
 * the token, to `directory`.
 */
export async function stagedBuild(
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
  const mavenBuild = await stagedMavenBuild(target, { words, env }, session, directory)
  if (!mavenBuild.ok || isMavenProgram(program)) return mavenBuild
  // A script may start Maven or Gradle, so prepare a Gradle home too. The user's `daemon` folder is
  // not linked into it, because a Gradle daemon must not outlive the temporary home.
  const gradleVariables = await createGradleHome(
    directory,
    env,
    script,
    (name) => name !== 'daemon',
  )
  // Gradle does not store its configuration cache key behind a symbolic link, and `caches` is a
  // link in the temporary home.
  const key = env['GRADLE_ENCRYPTION_KEY'] || randomBytes(AES_KEY_BYTES).toString('base64')
  return ok({
    words,
    env: { ...mavenBuild.value.env, ...gradleVariables, GRADLE_ENCRYPTION_KEY: key },
  })
}

/**
 * Returns the build's environment. Adds the stage marker to `AETHER_TOKEN` if it holds this
 * server's token. If the variable is unset, it stays unset.
 */
function variablesFor({ id, url, token }: RunTarget, baseEnv: Variables): Variables {
  const env = { ...baseEnv, AETHER_STAGE_URL: url }
  const hasServerToken = token !== undefined && baseEnv['AETHER_TOKEN']?.trim() === token
  if (!hasServerToken) return env
  return { ...env, AETHER_TOKEN: withStageMarker(token, id) }
}
