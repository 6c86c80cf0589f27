/** The options of `aether repo set` that change the members of a group. */
import type { Repository } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { alternatives } from '../../output/unmatched-name.ts'

export type MemberFlags = {
  readonly members?: string | undefined
  readonly addMember?: readonly string[] | undefined
  readonly removeMember?: readonly string[] | undefined
}

/** A group's members `before` the change, and its `members` after additions and removals. */
type MemberChange = { readonly before?: readonly string[]; readonly members?: readonly string[] }

/** Applies the additions and removals to the group's members. */
export function planMembers(
  name: string,
  { members, addMember, removeMember }: MemberFlags,
  repositories: readonly Repository[],
): Result<MemberChange, Failure> {
  const isEdit = addMember !== undefined || removeMember !== undefined
  if (!isEdit && members === undefined) return ok({})
  const groups = repositories.filter(({ type }) => type === 'group')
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
  return ok({ before, members: [...after] })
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
