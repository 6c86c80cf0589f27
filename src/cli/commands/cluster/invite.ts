import { createInvitation } from '../../../api-types/invitations.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Runs `aether cluster invite`. Only the join command, valid for one node, goes to stdout. */
export async function clusterInvite({ server, environment, json }: Session): CommandOutcome {
  const created = await callApi(server, createInvitation)
  if (!created.ok) return created
  const command = `aether cluster join ${shellWord(created.value.invitation)}`
  if (!json) environment.stderr.write(`${INVITATION_NOTE}\n`)
  return ok({ data: { ...created.value, command }, text: plain(command) })
}

const INVITATION_NOTE =
  'Run this command on the new machine. The invitation is single-use and expires in an hour. ' +
  'Keep it secret, because it gives access to the cluster keys:'
