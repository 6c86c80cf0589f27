/**
 * Decodes a text file that a user or a tool has written. Accepts UTF-8 with or without a byte order
 * mark, and UTF-16, which PowerShell writes when output is redirected to a file.
 */
export function decodeUserText(bytes: Uint8Array): string {
  const [first, second] = bytes
  // UTF-16 starts with a byte order mark, or with an ASCII character, which has one zero byte.
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  if (isLittleEndian) return new TextDecoder('utf-16le').decode(bytes)
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  return new TextDecoder(isBigEndian ? 'utf-16be' : 'utf-8').decode(bytes)
}
