import { stripVTControlCharacters } from 'node:util'

/** Removes control characters, except tabs, from a line of untrusted text. */
export function plain(line: string): string {
  return stripVTControlCharacters(line).replace(/(?!\t)\p{Cc}/gu, ' ')
}
