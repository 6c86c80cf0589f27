/** The options of `aether repo set` that change the members of a group. */
import { listRepositories } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { alternatives } from '../../output/unmatched-name.ts'
import type { Session } from '../../session/session.ts'

export type MemberFlags = {
  readonly members?: string | undefined
  readonly addMember?: readonly string[] | undefined
  readonly removeMember?: readonly string[] | undefined
}

/** A group's members `before` the change, and the value of `--members` that makes the change. */
type MemberChange = { readonly before?: readonly string[]; readonly members?: string }

/** Reads the group's members if a flag changes them, and applies the additions and removals. */
export async function planMembers(
  name: string,
  { members, addMember, removeMember }: MemberFlags,
  { server }: Session,
): Promise<Result<MemberChange, Failure>> {
  const isEdit = addMember !== undefined || removeMember !== undefined
  if (!isEdit && members === undefined) return ok({})
  const listed = await callRepository(server, listRepositories, {})
  if (!listed.ok) return listed
  const groups = listed.value.repositories.filter(({ type }) => type === 'group')
  const before = groups.find((group) => group.name === name)?.members
  if (!isEdit) return ok(before === undefined ? {} : { before })
  if (before === undefined) {
    const names = groups.map((group) => group.name)
    return err(refused(`${name} is not a group`, plain(alternatives(name, names))))
  }
  const [added, removed] = [namesIn(addMember), namesIn(removeMember)]
  if (added.length + removed.length === 0) return err(badUsage('the member name is missing'))
  const stranger = removed.find((member) => !before.includes(member))
  if (stranger !== undefined) {
    const message = plain(`${stranger} is not a member of ${name}`)
    return err(refused(message, plain(alternatives(stranger, before))))
  }
  const after = new Set([...before.filter((member) => !removed.includes(member)), ...added])
  // An empty list would restore the default members.
  if (after.size === 0) {
    return err(refused(`${name} would have no members`, 'Add another with --add-member <name>.'))
  }
  return ok({ before, members: [...after].join(',') })
}

function namesIn(values: readonly string[] = []): string[] {
  return values.flatMap((value) => value.match(/[^\s,]+/g) ?? [])
}

/** Compares the members before and after a change. The lines name removals first. */
export function reportMembers(group: string, before: readonly string[], after: readonly string[]) {
  const removedMembers = before.filter((member) => !after.includes(member))
  const addedMembers = after.filter((member) => !before.includes(member))
  const lines: string[] = []
  if (removedMembers.length > 0) lines.push(`Removed from ${group}: ${removedMembers.join(', ')}.`)
  if (addedMembers.length > 0) lines.push(`Added to ${group}: ${addedMembers.join(', ')}.`)
  if (lines.length === 0) lines.push(`${group} has the same members as before.`)
  return { data: { removedMembers, addedMembers }, lines: lines.map(plain) }
}
