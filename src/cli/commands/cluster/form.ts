import type { NodeId } from '../../../base/ids.ts'
import { err, ok } from '../../../base/result.ts'
import { enterUnit } from '../../../node/config/unit-user.ts'
import { formWithout } from '../../../node/form.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { localFailure } from './local-failure.ts'

export type FormFlags = {
  readonly config?: string
  readonly data?: string
  readonly without: readonly string[]
}

/**
 * Runs `aether cluster form`, which lets the waiting initial members form a cluster without the
 * nodes given in `--without`.
 */
export async function clusterForm(
  { without, ...flags }: FormFlags,
  session: Session,
): CommandOutcome {
  try {
    const { env, cwd } = session.environment
    const node = enterUnit({ flags, env, cwd })
    const self = await formWithout(without as NodeId[], node.flags, node.env)
    const absent = without.join(' and ')
    const text = `${self} and the other founding nodes no longer wait for ${absent}. You can start ${absent} later with an empty data directory.`
    return ok({ data: { self, without }, text })
  } catch (error) {
    return err(localFailure(error))
  }
}
