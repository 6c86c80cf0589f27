/** The command line's files with admin tokens. Both methods throw on file system errors. */
export type AdminTokenFiles = {
  /** Saves a token by its digest. */
  readonly save: (token: string) => void
  /** Makes commands for these URLs use a saved token that has one of the digests, if there is one. */
  readonly use: (digests: readonly string[], urls: readonly string[]) => void
}
