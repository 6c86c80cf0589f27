/**
 * Replaces the XML declaration of a decoded document with spaces, which keeps all offsets and lines.
 * `sax` rejects a declaration after white space, but Maven accepts it.
 */
export function blankDeclaration(xml: string): string {
  return xml.replace(/^\s*<\?xml\s[^>]*\?>/, (declaration) => declaration.replace(/\S/g, ' '))
}
