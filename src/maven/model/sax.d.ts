/** The part of sax that is used here; the package brings no types. */
declare module 'sax' {
  /** Set the listener of each event that is needed. */
  type Parser = {
    onopentag: (tag: { readonly name: string }) => void
    onclosetag: () => void
    ontext: (text: string) => void
    oncdata: (text: string) => void
    onerror: (error: Error) => void
    /** Takes a piece of the document. */
    write(text: string): Parser
    /** Ends the document. */
    close(): Parser
  }

  const sax: { parser(isStrict: true): Parser }
  export = sax
}
