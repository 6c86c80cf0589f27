import { shellWord } from '../base/shell-word.ts'
import type { RepositoryRight } from '../slice/index.ts'
import type { AnyGrant } from './grants.ts'

/** Describes a grant, with the command that revokes it. */
export function rightOfGrant(grant: AnyGrant): RepositoryRight {
  const { subject, action, repository, groupId, blueprint } = grant
  const scope = [
    ['--repository', repository],
    [groupId?.includes(':') ? '--artifact' : '--group', groupId],
    ['--blueprint', blueprint],
  ].flatMap(([flag = '', value]) => (value === undefined ? [] : [flag, value]))
  const words = ['aether', 'access', 'revoke', subject, action, ...scope]
  return {
    description: `grant of ${action} to ${subject}`,
    revokeCommand: words.map(shellWord).join(' '),
  }
}
