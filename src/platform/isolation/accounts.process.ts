import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/** Time limit of a lookup, which may have to query a remote user database. */
const LOOKUP_TIMEOUT_MS = 10_000

/** Reports whether a user or a group of this machine is known to have the id. */
export async function hasAccount(id: number): Promise<boolean> {
  const isIn = (database: string) =>
    promisify(execFile)('getent', [database, `${id}`], { timeout: LOOKUP_TIMEOUT_MS }).then(
      () => true,
      () => false,
    )
  return (await Promise.all(['passwd', 'group'].map(isIn))).includes(true)
}
