/** The part of sax that is used here; the package brings no types. */
declare module 'sax' {
  /** Set the listener of each event that is needed. */
  type Parser = {
    /** How many characters were read, and how many up to the `<` of the current tag. */
    readonly position: number
    readonly startTagPosition: number
    /** From 0. */
    readonly line: number
    onopentag: (tag: { readonly name: string; readonly attributes: Record<string, string> }) => void
    onclosetag: () => void
    ontext: (text: string) => void
    oncdata: (text: string) => void
    ondoctype: (text: string) => void
    onerror: (error: Error) => void
    /** Takes a piece of the document. */
    write(text: string): Parser
    /** Ends the document. */
    close(): Parser
  }

  const sax: { parser(isStrict: true): Parser }
  export = sax
}
