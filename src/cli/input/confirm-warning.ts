import { err, ok, type Result } from '../../base/result.ts'
import { type Failure, refused } from '../../client/failure.ts'
import { warn } from '../output/warn.ts'
import type { Session } from '../session/session.ts'
import { promptYesNo } from './prompt.ts'

/** Prints a safeguard's warning, if there is one. On a terminal, also prompts for confirmation. */
export async function confirmWarning(
  warning: string | undefined,
  session: Session,
): Promise<Result<void, Failure>> {
  if (warning === undefined) return ok(undefined)
  warn(session, warning)
  const { environment } = session
  if (environment.stdin.isTTY !== true) return ok(undefined)
  const isConfirmed = await promptYesNo('Continue anyway?', environment)
  return isConfirmed ? ok(undefined) : err(refused('nothing was changed'))
}
