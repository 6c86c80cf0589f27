/** Types for the part of xml2js that Aether uses. The package has none. */
declare module 'xml2js' {
  export class Builder {
    constructor(options: {
      readonly xmldec: { readonly version: '1.0'; readonly encoding: 'UTF-8' }
      readonly renderOpts: {
        readonly pretty: true
        readonly indent: string
        readonly newline: string
      }
    })
    /** Throws when a text contains a character that XML does not allow. */
    buildObject(root: object): string
  }
}
