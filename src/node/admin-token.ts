/** Keeps the admin token for the user who runs the node, so that it need not go into a log. */
import type { Logger } from 'pino'
import type { AdminTokenFiles } from '../base/admin-token-files.ts'
import { errorMessage } from '../base/text.ts'
import { describeCurrentUser } from './config/file-owner.ts'

type KeeperOptions = {
  readonly files: AdminTokenFiles
  /** Whether a new token is printed, so that it is not lost if it cannot be saved. */
  readonly printsToken: boolean
  /** Whether the node runs under systemd. */
  readonly isService: boolean
  readonly log: Logger
}

export class AdminTokenKeeper {
  readonly #options: KeeperOptions

  constructor(options: KeeperOptions) {
    this.#options = options
  }

  /** Saves a new token. Returns false if nobody could learn it, so it must not be registered. */
  save(token: string): boolean {
    const { files, printsToken, isService, log } = this.#options
    try {
      files.save(token)
      return true
    } catch (cause) {
      const problem = `the admin token could not be saved for ${describeCurrentUser()}`
      const next = isService ? CREATE_AS_ROOT : START_AGAIN
      const message = printsToken ? problem : `${problem}, so none was created. ${next}`
      log.warn({ reason: errorMessage(cause) }, message)
      return printsToken
    }
  }

  /** Points this user's commands at the node's token, even if another node has used the address. */
  use(digests: readonly string[], urls: readonly string[]): void {
    const { files, log } = this.#options
    try {
      files.use(digests, urls)
    } catch (cause) {
      log.warn({ reason: errorMessage(cause) }, 'commands on this machine will need a token')
    }
  }
}

const CREATE_AS_ROOT = 'To create one, run: sudo aether token create admin --role admin'

const START_AGAIN =
  'Start again with HOME set to a writable directory, with the setting admin_token_file, or in a terminal'
