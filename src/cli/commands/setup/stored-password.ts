/** Decides whether `--write` may replace a password in the user's build settings. */
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { promptYesNo } from '../../input/prompt.ts'
import type { StoredPassword, WriteRequest } from './user-files.ts'

export const ID_IS_TAKEN =
  'Nothing was changed. Add --replace-mirror, or choose another ID with --id.'

/** Reports whether a password is a `${variable}`, or `{encrypted}` with optional text around it. */
export function isProtectedPassword(password: string): boolean {
  return /\{.+\}/s.test(password)
}

/**
 * Pattern for a JWT. A stored JWT is assumed to be the token of an earlier CI job on this machine,
 * which expired with that job.
 */
const JOB_TOKEN = /^eyJ/

/**
 * Reports whether to store the token. Fails if keeping the existing password could send another
 * server's password to this server.
 */
export async function mayStoreToken(
  { path, password, server }: StoredPassword,
  { access, token, replacePassword, replaceMirror, environment }: WriteRequest,
): Promise<Result<boolean, Failure>> {
  if (token === undefined) return ok(false)
  if (!password || password === token || replacePassword) return ok(true)
  const isProtected = isProtectedPassword(password)
  const isThisServerOrExpired =
    server === 'this' || (server === 'unknown' && JOB_TOKEN.test(password))
  if (!isProtected && (isThisServerOrExpired || replaceMirror)) return ok(true)
  const isKeepable = isProtected && server !== 'other'
  const reason = isKeepable
    ? 'is encrypted or refers to a variable'
    : 'may belong to another server'
  const problem = `password for ${access.id} in ${path} ${reason}`
  const question = `The ${problem}. Replace it with your token in plain text?`
  if (await promptYesNo(question, environment)) return ok(true)
  // The final check shows whether the kept password works.
  if (isKeepable) return ok(false)
  const next = 'Nothing was changed. Add --replace-password, or choose another ID with --id.'
  return err(refused(`the ${problem}`, next))
}
