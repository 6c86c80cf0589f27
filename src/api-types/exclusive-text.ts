/**
 * Text that suggests a proxy's `exclusive` setting, shared by 404 responses, `repo add` and
 * `doctor`.
 */
import { shellWord } from '../base/shell-word.ts'

export const WITHOUT_EXCLUSIVE =
  'exclusive is not set, so an artifact that this proxy has supplied with its credentials is not requested from other upstreams'

export const ALLOW_WITHOUT_EXCLUSIVE =
  'allow is set without exclusive, so other upstreams can add versions to these groupIds'

/**
 * A hint on how to set an empty list on the command line. The console replaces it with its own
 * hint.
 */
export const EMPTY_EXCLUSIVE_HINT = "(or '' for none)"

export function exclusiveCommand(proxy: string, groupIds: readonly string[]): string {
  const quotedList = groupIds.length === 0 ? '<groupIds>' : shellWord(groupIds.join(','))
  return `aether repo set ${shellWord(proxy)} --exclusive ${quotedList}`
}

export function proposeExclusive(proxy: string, groupIds: readonly string[]): string {
  const command = exclusiveCommand(proxy, groupIds)
  return `list all groupIds that only this upstream may supply ${EMPTY_EXCLUSIVE_HINT}: ${command}`
}

export function exclusiveWarning(proxy: string, groupIds: readonly string[]): string {
  return `${WITHOUT_EXCLUSIVE}. To replace this rule, ${proposeExclusive(proxy, groupIds)}`
}
