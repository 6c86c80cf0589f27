/** Types for the part of html-encoding-sniffer that Aether uses. The package has none. */
declare module 'html-encoding-sniffer' {
  type Options = { xml: true; defaultEncoding?: string; transportLayerEncodingLabel?: string }
  function sniffEncoding(bytes: Uint8Array, options: Options): string
  export = sniffEncoding
}
