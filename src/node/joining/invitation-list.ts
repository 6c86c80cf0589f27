/** The invitations as the control state has them, and their changes. Pure. */
import * as z from 'zod'
import { parseJson } from '../../base/json.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { JoinRefusal, JoinRequest } from './messages.ts'

export const INVITATIONS_KEY = 'cluster/invitations'

export const INVITATION_MS = 3_600_000

/** Several times the nodes of a large cluster. One more replaces the oldest. */
const ENTRIES_MAX = 64

const InvitationList = z.object({
  /** An invitation is derived from its seed and the cluster's keys, so the list is no secret. */
  open: z.array(z.object({ seed: z.string(), expiresMs: z.number() })),
  /** Nodes that have used an invitation. Each is added when it is started. */
  expected: z.array(z.object({ id: z.string(), address: z.string() })),
})
export type InvitationList = z.infer<typeof InvitationList>

type Node = InvitationList['expected'][number]

/** Without the invitations that have expired. */
export function readList(value: string | undefined, nowMs: number): InvitationList {
  const stored = value === undefined ? undefined : InvitationList.safeParse(parseJson(value)).data
  const { open = [], expected = [] } = stored ?? {}
  return { open: open.filter(({ expiresMs }) => expiresMs > nowMs), expected }
}

export function withInvitation(list: InvitationList, seed: string, expiresMs: number) {
  return { ...list, open: [...list.open, { seed, expiresMs }].slice(-ENTRIES_MAX) }
}

/** Uses the invitation up for a node, which is the last one of `expected` then. */
export function redeem(
  list: InvitationList,
  seed: string,
  { address, id: wanted }: JoinRequest,
  members: readonly Node[],
): Result<InvitationList, JoinRefusal> {
  if (list.open.every((it) => it.seed !== seed)) {
    return err({
      message: 'the invitation has already been used or has expired',
      next: INVITE_AGAIN,
    })
  }
  const member = members.find((it) => it.id === wanted || it.address === address)
  if (member !== undefined) {
    return err({
      message: `the cluster already has a member ${member.id} at ${member.address}`,
      next: `Choose another --id or --advertise. Or, only if ${member.id} has lost its disk, remove it first: aether cluster remove ${shellWord(member.id)}`,
    })
  }
  // A machine that joins again before its first start takes the place that it had.
  const others = list.expected.filter((it) => it.address !== address && it.id !== wanted)
  const id = wanted ?? freeName([...members, ...others])
  return ok({
    open: list.open.filter((it) => it.seed !== seed),
    expected: [...others, { id, address }].slice(-ENTRIES_MAX),
  })
}

export const INVITE_AGAIN = 'Create a new invitation on a member: aether cluster invite'

function freeName(nodes: readonly Node[]): string {
  // The first node of a cluster has the number 1.
  let number = 2
  while (nodes.some(({ id }) => id === `node-${number}`)) number++
  return `node-${number}`
}
