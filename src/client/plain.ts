import { stripVTControlCharacters } from 'node:util'

/**
 * Removes escape sequences from a line of untrusted text, and replaces other control characters,
 * except tabs, with spaces.
 */
export function plain(line: string): string {
  return stripVTControlCharacters(line).replace(/(?!\t)\p{Cc}/gu, ' ')
}
