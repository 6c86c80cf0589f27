import { endRecording, startRecording } from '../../../api-types/mirror.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { SITE_NAME } from '../../../bundle-format/index.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import type { Session } from '../../session/session.ts'

/** Returns the hint to print after files were recorded for a site. */
export function exportHint(site: string): string {
  return `Next, as an administrator: aether mirror export --for ${shellWord(site)} -o <directory>`
}

/**
 * Runs `work` with a temporary token whose downloads are recorded for the site, and then revokes
 * the token. `recorded` is the number of files recorded, if the server reports it.
 */
export async function withRecording<T>(
  site: string,
  session: Session,
  work: (token: string) => Promise<Result<T, Failure>>,
): Promise<Result<{ readonly result: T; readonly recorded: number | undefined }, Failure>> {
  if (!SITE_NAME.test(site)) {
    const next = 'Use at most 40 lowercase letters, digits, - and _.'
    return err(badUsage(`"${site}" is not a valid site name`, next))
  }
  const { server } = session
  const started = await callRepository(server, startRecording, { site })
  if (!started.ok) return started
  const { name, token } = started.value
  const end = () => callRepository(server, endRecording, { name })
  const workResult = await work(token).catch(async (cause) => {
    await end()
    throw cause
  })
  const ended = await end()
  if (!workResult.ok) return workResult
  return ok({ result: workResult.value, recorded: ended.ok ? ended.value.files : undefined })
}
