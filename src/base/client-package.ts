/** The npm package with the client's commands, which every node serves. */
import { shellWord } from './shell-word.ts'

/**
 * The public registry accepts no new names with capital letters. So nobody can publish a package
 * that `npm update --global` would install in the client's place.
 */
export const CLIENT_NAME = 'Aether-client'

export const CLIENT_PACKAGE = { directory: 'dist/client', name: 'aether.tgz' }

export const CLIENT_PATH = `/client/${CLIENT_PACKAGE.name}`

/** Returns the command that installs a server's client. npm 12 refuses URLs without the flag. */
export function installClientCommand(serverUrl: string): string {
  return `npm install --global --allow-remote=all ${shellWord(serverUrl + CLIENT_PATH)}`
}
