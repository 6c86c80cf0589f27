import { shellWord } from '../../base/shell-word.ts'
import type { Principal } from '../../slice/index.ts'
import type { Ids } from '../model/artifact-ids.ts'
import { maySeeDirectory } from '../policy/access/readable.ts'
import type { Scope } from '../policy/access/scope.ts'

/**
 * Returns the command that would let the caller read the whole scope, or an artifact throughout it.
 * Only grants decide, so the answer reveals no hidden artifact, and it names no hidden repository.
 */
export function findNeededGrant({ principal, members }: Scope, ids?: Ids): string | undefined {
  const [first, ...others] = members.filter(
    ({ name }) => !principal.may('read', { ...ids, repository: name }),
  )
  if (first === undefined) return undefined
  const command = `aether grant ${shellWord(subjectOf(principal))} read`
  if (ids !== undefined) return `${command} --group ${shellWord(ids.groupId)}`
  const isOnlyOne = others.length === 0 && maySeeDirectory(principal, first, '')
  return isOnlyOne ? `${command} --repository ${shellWord(first.name)}` : command
}

function subjectOf({ name, isAnonymous, instanceOf }: Principal): string {
  if (instanceOf !== undefined) return `blueprint:${instanceOf}`
  return isAnonymous || name.includes(':') ? name : `token:${name}`
}
