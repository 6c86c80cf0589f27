import { resetUpstream, testUpstream, type UpstreamTest } from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Implements `aether repo test`, which sends a test request to a proxy's upstream. */
export async function repoTest(name: string, { server }: Session): CommandOutcome {
  const tested = await callRepository(server, testUpstream, { name })
  if (!tested.ok) return tested
  const goOnline = `aether repo set ${shellWord(name)} --no-offline`
  const { result, message, advice = goOnline } = tested.value
  if (result !== 'reachable') return err(refused(plain(message), plain(advice)))
  return ok({ data: tested.value, text: plain(message) })
}

/** Implements `aether repo reset`, which clears a proxy's upstream failures and cached 404s. */
export async function repoReset(name: string, { server }: Session): CommandOutcome {
  const reset = await callRepository(server, resetUpstream, { name })
  if (!reset.ok) return reset
  const text = `Cleared the recorded upstream failures and cached 404s of ${name}. Maven also caches failed lookups: run it with -U.`
  return ok({ data: reset.value, text })
}

/** Tests the upstream of a newly added proxy, and warns if the test fails. */
export async function testNewUpstream(
  name: string,
  session: Session,
): Promise<UpstreamTest | undefined> {
  const tested = await callRepository(session.server, testUpstream, { name })
  if (!tested.ok) {
    warn(
      session,
      `the upstream of ${name} could not be tested. Retry: aether repo test ${shellWord(name)}`,
    )
    return undefined
  }
  const { result, message, advice } = tested.value
  if (result === 'failed') warn(session, `${name}: ${message} ${advice}`)
  return tested.value
}
