/** Types for the part of html-encoding-sniffer that Aether uses. The package has none. */
declare module 'html-encoding-sniffer' {
  function sniffEncoding(bytes: Uint8Array, options: { xml: true }): string
  export = sniffEncoding
}
