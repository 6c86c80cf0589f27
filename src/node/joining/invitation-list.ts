/** The invitation list in the control state, and pure functions that update it. */
import * as z from 'zod'
import { parseJson } from '../../base/json.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { JoinRefusal, JoinRequest } from './messages.ts'

export const INVITATIONS_KEY = 'cluster/invitations'

export const INVITATION_LIFETIME_MS = 3_600_000

/**
 * Maximum list length, several times the size of a large cluster. When full, the oldest entry is
 * dropped.
 */
const ENTRIES_MAX = 64

const InvitationList = z.object({
  /**
   * Unused invitations. The seeds are not secret: deriving an invitation also takes the cluster's
   * keys.
   */
  open: z.array(z.object({ seed: z.string(), expiresMs: z.number() })),
  /** Nodes that have used an invitation. Each is added to the cluster when it starts. */
  expected: z.array(z.object({ id: z.string(), address: z.string() })),
})
export type InvitationList = z.infer<typeof InvitationList>

type Node = InvitationList['expected'][number]

/** Parses the stored list, dropping expired invitations. */
export function parseInvitationList(value: string | undefined, nowMs: number): InvitationList {
  const stored = value === undefined ? undefined : InvitationList.safeParse(parseJson(value)).data
  const { open = [], expected = [] } = stored ?? {}
  return { open: open.filter(({ expiresMs }) => expiresMs > nowMs), expected }
}

export function withInvitation(list: InvitationList, seed: string, expiresMs: number) {
  return { ...list, open: [...list.open, { seed, expiresMs }].slice(-ENTRIES_MAX) }
}

/** Consumes the invitation, and appends the requesting node to `expected`. */
export function redeem(
  list: InvitationList,
  seed: string,
  { address, id: requestedId }: JoinRequest,
  members: readonly Node[],
): Result<InvitationList, JoinRefusal> {
  if (list.open.every((it) => it.seed !== seed)) {
    return err({
      message: 'the invitation has already been used or has expired',
      next: INVITE_AGAIN,
    })
  }
  const member = members.find((it) => it.id === requestedId || it.address === address)
  if (member !== undefined) {
    return err({
      message: `the cluster already has a member ${member.id} at ${member.address}`,
      next: `Choose another --id or --advertise. Or, only if ${member.id} has lost its disk, remove it first: aether cluster remove ${shellWord(member.id)}`,
    })
  }
  // A machine that joins again before its first start replaces its earlier entry.
  const others = list.expected.filter((it) => it.address !== address && it.id !== requestedId)
  const id = requestedId ?? unusedNodeName([...members, ...others])
  return ok({
    open: list.open.filter((it) => it.seed !== seed),
    expected: [...others, { id, address }].slice(-ENTRIES_MAX),
  })
}

export const INVITE_AGAIN = 'Create a new invitation on a member: aether cluster invite'

function unusedNodeName(nodes: readonly Node[]): string {
  // Start at 2, because a cluster's first node is `node-1`.
  let number = 2
  while (nodes.some(({ id }) => id === `node-${number}`)) number++
  return `node-${number}`
}
