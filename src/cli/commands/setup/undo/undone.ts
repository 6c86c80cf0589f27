export type Versions = {
  readonly text: string
  /**
   * The first backup, or empty. If `--write` created the file, a later run made this backup, which
   * then has Aether's entries too.
   */
  readonly original: string
}

export type Undone = {
  /** Empty if the file is to be deleted. */
  readonly text: string
  /** What was changed, as clauses for the user. */
  readonly steps: readonly string[]
  readonly hadToken?: boolean
}

/** The user name that `--write` stores with a token. Logins with other names are the user's own. */
export const TOKEN_USER = 'token'

/** How the URL of each repository and mirror from `--write` ends. */
export const PUBLIC_PATH = '/repository/public'
