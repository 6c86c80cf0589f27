/** Types and value formats for the setting declarations in `repository-settings.ts`. */

export const REPOSITORY_TYPES = {
  hosted: 'stores the artifacts that you deploy',
  proxy: 'fetches from an upstream',
  group: 'combines several repositories',
  cache: 'a build cache for Gradle and Maven',
} as const

export type RepositoryType = keyof typeof REPOSITORY_TYPES

/**
 * The validated value of each setting type. Sizes are bytes; durations stay text, such as `90d`.
 */
export type ValuesByType = {
  switch: boolean
  integer: number
  size: number
  duration: string
  text: string
  url: string
  choice: string
  list: readonly string[]
  statuses: readonly number[]
}

export type SettingDeclaration = {
  readonly type: keyof ValuesByType
  /** The repository types that support the setting. */
  readonly of: readonly RepositoryType[]
  readonly requiredOf?: RepositoryType
  /** Text for `--help`: lower case, without a final period. */
  readonly help: string
  /** Placeholder for the flag's argument, if the type name is not descriptive enough. */
  readonly argument?: string
  readonly choices?: readonly string[]
  readonly range?: readonly [least: number, most: number]
  /** The pattern that a text or each list item must match. `rule` is shown if it does not. */
  readonly format?: { readonly pattern: RegExp; readonly rule: string; readonly example?: string }
  /** Whether an empty list differs from a list that is not set. */
  readonly keepsEmpty?: true
  /**
   * Whether an invalid value may contain a secret, so that the error message must not include it.
   */
  readonly mayBeSecret?: true
  /**
   * The setting's console field. `form` is `add` if the field appears when creating a repository,
   * `edit` if only for an existing repository, and `cleanup` for the cleanup rules.
   */
  readonly field?: {
    readonly label: string
    readonly form: 'add' | 'edit' | 'cleanup'
    /** The collapsible form section that contains the field. */
    readonly section?: 'login' | 'policy' | 'connection'
    /** Console text that replaces `help`, which is written for the command line. */
    readonly hint?: string
  }
}

export const GROUP_IDS = {
  pattern: /^[\w-]+(?:\.[\w-]+)*$/,
  rule: 'a groupId such as com.acme, which includes its subgroups',
  example: 'com.acme',
}

export const ARTIFACT_PATTERNS = {
  pattern: /^[\w-]+(?:\.[\w-]+)*(?::(?:[^\s:*/]+\*?|\*))?$/,
  rule: 'must be a group (includes subgroups) or an artifact pattern: com.acme, com.acme:app, com.acme:shop-*',
  example: 'com.acme:app',
}

/** Rejects the syntax of regular expressions and ranges, which would match nothing. */
export const VERSION_PATTERNS = {
  pattern: /^(?:[\w-]+(?:\.[\w-]+)*:(?:[^\s:*/]+\*?|\*):)?(?!\.\*|\/)[^\s:,[\]()^$\\|?]+$/,
  rule: 'must be a version or path in which * stands for any text: *-lts, com.acme:app:1.*, docs/*',
  example: '*-lts',
}
