import { installClientCommand } from '../../base/client-package.ts'
import { isTooOld, PREVIOUS_RELEASE, STOP_ALL_NODES } from '../../base/previous-release.ts'
import { VERSION } from '../../base/program-version.disk.ts'
import { warn } from '../output/warn.ts'
import type { CommandOutcome, Session } from './session.ts'

/**
 * Runs a command, and then warns if it and its server are too many releases apart. The command is
 * not refused, because a backup, the status and a restart are needed for the upgrade.
 */
export async function withVersionCheck(
  session: Session,
  work: (session: Session) => CommandOutcome,
): CommandOutcome {
  let isPointless = false
  try {
    const outcome = await work(session)
    const { kind, statusCode, next } = outcome.ok ? {} : outcome.error
    isPointless = kind === 'no-connection' || statusCode === 401 || next === STOP_ALL_NODES
    return outcome
  } finally {
    // An old server's response may also make the command throw.
    if (session.server.hasCalledApi && !isPointless) await warnIfTooOld(session)
  }
}

async function warnIfTooOld(session: Session): Promise<void> {
  const { version, oldestClient } = (await session.server.status()) ?? {}
  if (oldestClient !== undefined && isTooOld(VERSION, oldestClient)) {
    warn(
      session,
      `This is Aether ${VERSION}, but the server needs ${oldestClient} or later, so results may be wrong. To get the server's client: ${installClientCommand(session.server.url)}`,
    )
  }
  if (version === undefined || !isTooOld(version)) return
  warn(
    session,
    `The server runs Aether ${version}, but this command line needs ${PREVIOUS_RELEASE} or later, so results may be wrong. Use the server's own command line, or upgrade the server: ${STOP_ALL_NODES}`,
  )
}
