import { ok } from '../../../base/result.ts'
import { runBuild } from '../../../build-tools/run-build.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { findSlices } from './project.ts'

/**
 * Runs `aether slice test`: Node's test runner, on the Node that slices run on. An older Node finds
 * no TypeScript tests, and reports success.
 */
export async function testSlices(
  args: readonly string[],
  context: Pick<Session, 'environment' | 'json'>,
): CommandOutcome {
  const { cwd, env } = context.environment
  const slices = findSlices(cwd, 'this folder')
  if (!slices.ok) return slices
  const ran = await runBuild({ words: [process.execPath, '--test', ...args], env }, context)
  if (!ran.ok) return ran
  const exitCode = ran.value
  return ok({ data: { exitCode }, text: '', exitCode })
}
