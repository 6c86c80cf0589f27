/** Sends the changes of `aether repo set`, some of which edit a stored list. */
import { changeRepository, listRepositories, listsDigest } from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { callRepository } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import type { Session } from '../../session/session.ts'
import { type MemberFlags, planMembers } from './members.ts'
import type { RepoFlags } from './repo-settings.ts'
import { warnOfUnreadableMembers } from './unread-members.ts'

const CONTENDED = err(refused('others keep changing the repository', 'Try again.'))

/**
 * Changes the settings, and starts over if someone else has changed a list in the meantime.
 * Checksum overrides and exemptions are appended, so that running the command suggested by an error
 * message does not drop earlier entries. `before` has a group's earlier members, if flags set them.
 */
export function changeSettings(
  name: string,
  settings: Readonly<Record<string, unknown>>,
  flags: RepoFlags & MemberFlags,
  session: Session,
) {
  const { server } = session
  const { checksumOverrides: override, minAgeExempt: exempt } = flags
  return retryOnConflict(CONTENDED, async () => {
    const listed = await callRepository(server, listRepositories, {})
    if (!listed.ok) return listed
    const { repositories } = listed.value
    const planned = planMembers(name, flags, repositories)
    if (!planned.ok) return planned
    const { before, members } = planned.value
    const stored = repositories.find((each) => each.name === name)
    const { checksumOverrides = [], minAgeExempt = [] } = stored ?? {}
    const lists = {
      ...(members && { members }),
      ...(override && { checksumOverrides: withOverride(checksumOverrides, override) }),
      ...(exempt && { minAgeExempt: withExemptions(minAgeExempt, exempt) }),
    }
    const input = { name, settings: { ...settings, ...lists }, expected: listsDigest(stored) }
    const change = () => callRepository(server, changeRepository, input)
    const changed = await (before ? warnOfUnreadableMembers(name, session, change) : change())
    if (changed.ok) return ok({ before, after: changed.value })
    return changed.error.cause === 'exists' ? 'conflict' : changed
  })
}

/** Adds a `path=checksum` override, which replaces an earlier override for the same path. */
function withOverride(overrides: readonly string[], added: string): string[] {
  const pathOf = (override: string) => override.slice(0, override.lastIndexOf('='))
  const others = overrides.filter((override) => pathOf(override) !== pathOf(added))
  return [...others, added]
}

/** Adds the exemptions in `flagValue`, which are separated by commas or whitespace. */
function withExemptions(exemptions: readonly string[], flagValue: string): string[] {
  const added = flagValue.match(/[^\s,]+/g) ?? []
  return [...new Set([...exemptions, ...added])]
}
