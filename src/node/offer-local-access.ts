import type { Logger } from 'pino'
import { localUserName, readLocalAccess, writeLocalAccess } from '../base/local-access.disk.ts'
import { errorMessage } from '../base/text.ts'
import type { Authenticator } from './access/authenticator.ts'
import { isWildcard } from './access/guard.ts'
import { makeTokenText } from './access/token.ts'

type ListeningNode = {
  readonly url: string
  readonly host: string
  readonly authenticator: Authenticator
  readonly logger: Logger
}

/**
 * Writes an admin token to `directory`, so that users who can read it can administer the node. A
 * failure is only logged.
 */
export async function offerLocalAccess(directory: string, node: ListeningNode): Promise<void> {
  const { url, host, authenticator, logger } = node
  // Reuse the existing token, because commands such as rolling-restart keep using it after a
  // restart.
  const token = readLocalAccess(directory)?.token ?? makeTokenText()
  authenticator.useLocalToken(token, localUserName())
  try {
    await writeLocalAccess(directory, {
      url,
      address: isWildcard(host) ? '127.0.0.1' : host,
      token,
    })
  } catch (cause) {
    logger.warn({ reason: errorMessage(cause) }, 'sudo aether will need a token on this machine')
  }
}
