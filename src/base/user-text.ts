import { legacyHookDecode } from '@exodus/bytes/encoding-browser.js'

/**
 * Decodes a text file that a user or a tool has written. A byte order mark overrides `encoding`, as
 * in the UTF-16 files of PowerShell. Invalid bytes become replacement characters.
 */
export function decodeUserText(bytes: Uint8Array, encoding = 'utf-8'): string {
  return legacyHookDecode(bytes, encoding)
}
