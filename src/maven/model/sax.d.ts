/** Types for the part of sax that Aether uses. The package has none. */
declare module 'sax' {
  /** A streaming XML parser. Assign a listener for each event that you need. */
  type Parser = {
    /** Number of characters read so far. */
    readonly position: number
    /** Number of characters read up to the `<` of the current tag. */
    readonly startTagPosition: number
    /** Current line, counted from 0. */
    readonly line: number
    onopentag: (tag: { readonly name: string; readonly attributes: Record<string, string> }) => void
    onclosetag: () => void
    ontext: (text: string) => void
    oncdata: (text: string) => void
    ondoctype: (text: string) => void
    onerror: (error: Error) => void
    /** Parses the next piece of the document. */
    write(text: string): Parser
    /** Continues after an error. */
    resume(): Parser
    /** Ends the document. */
    close(): Parser
  }

  const sax: { parser(isStrict: true): Parser }
  export = sax
}
