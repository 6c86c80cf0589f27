/**
 * The text of a file that a user or a tool has written: UTF-8 with or without a byte order mark, or
 * UTF-16, which PowerShell makes of whatever is redirected into a file.
 */
export function decodeUserText(bytes: Uint8Array): string {
  const [first, second] = bytes
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) {
    return new TextDecoder('utf-16le').decode(bytes)
  }
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  return new TextDecoder(isBigEndian ? 'utf-16be' : 'utf-8').decode(bytes)
}
