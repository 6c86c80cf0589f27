import { readFileSync } from 'node:fs'
import { CLIENT_NAME } from './client-package.ts'

const manifest = JSON.parse(
  readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
) as { name: string; version: string }

/** The program version, read from `package.json`. */
export const VERSION: string = manifest.version

/** Whether this installation is only the client, which cannot start a node. */
export const IS_CLIENT: boolean = manifest.name === CLIENT_NAME
