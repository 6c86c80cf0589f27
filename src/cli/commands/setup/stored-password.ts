/** Decides whether `--write` may replace a password that the user's files have. */
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { askYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { WriteRequest } from './user-files.ts'

export type StoredPassword = {
  readonly path: string
  readonly password: string | undefined
  /** The server that the user's files name for it. */
  readonly server: 'this' | 'other' | 'unknown'
}

export const ID_IS_TAKEN =
  'Nothing was changed. Add --replace-mirror, or choose another ID with --id.'

/** Maven's `{encrypted}`, which may have a comment around it, or a `${variable}`. */
const PROTECTED = /\{.+\}/s

/** The token of an earlier CI job on this machine, which has expired with that job. */
const JOB_TOKEN = /^eyJ/

/** Returns whether to store the token. Fails if this server might get another server's password. */
export async function mayStoreToken(
  { path, password, server }: StoredPassword,
  { access, token, replacePassword, replaceMirror, environment }: WriteRequest,
): Promise<Result<boolean, Failure>> {
  if (token === undefined) return ok(false)
  if (!password || password === token || replacePassword) return ok(true)
  const isProtected = PROTECTED.test(password)
  const isOurs = server === 'this' || (server === 'unknown' && JOB_TOKEN.test(password))
  if (!isProtected && (isOurs || replaceMirror)) return ok(true)
  const isKeepable = isProtected && server !== 'other'
  const reason = isKeepable
    ? 'is encrypted or refers to a variable'
    : 'may belong to another server'
  const problem = `password for ${access.id} in ${path} ${reason}`
  if (await askYesNo(`The ${problem}. Replace it with your token in plain text?`, environment))
    return ok(true)
  if (isKeepable) {
    warn(
      { environment },
      `the ${problem}, so it was not replaced. To store your token, add --replace-password.`,
    )
    return ok(false)
  }
  const next = 'Nothing was changed. Add --replace-password, or choose another ID with --id.'
  return err(refused(`the ${problem}`, next))
}
