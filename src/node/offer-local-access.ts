import type { Logger } from 'pino'
import { errorMessage } from '../base/text.ts'
import type { Authenticator } from './access/authenticator.ts'
import { isWildcard } from './access/guard.ts'
import { localUserName, readLocalAccess, writeLocalAccess } from './access/local-access.ts'
import { makeTokenText } from './access/token.ts'

type ListeningNode = {
  readonly url: string
  readonly host: string
  readonly authenticator: Authenticator
  readonly logger: Logger
}

/** Lets those who can read `directory` administer the node. A failure does not stop the node. */
export async function offerLocalAccess(directory: string, node: ListeningNode): Promise<void> {
  const { url, host, authenticator, logger } = node
  // Commands such as rolling-restart keep using the token after a restart.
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
