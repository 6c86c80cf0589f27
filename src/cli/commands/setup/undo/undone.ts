/** The current text of a settings file, and its text before `--write`. */
export type FileVersions = {
  readonly text: string
  /**
   * Text of the first backup, or empty if there is none. If `--write` created the file, the backup
   * comes from a later run, and so contains Aether's entries too.
   */
  readonly original: string
}

/** The result of reverting one settings file. */
export type UndoResult = {
  /** The reverted text. Empty if the file should be deleted. */
  readonly text: string
  /** Descriptions of the changes, to print for the user. */
  readonly steps: readonly string[]
  readonly hadToken?: boolean
}

/** The user name that `--write` stores with a token. Logins with other names belong to the user. */
export const TOKEN_USER = 'token'

/** The URL suffix of every repository and mirror that `--write` adds. */
export const PUBLIC_PATH = '/repository/public'
