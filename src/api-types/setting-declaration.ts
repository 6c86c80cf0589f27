/** The form in which `repository-settings.ts` declares a setting. */

export const REPOSITORY_TYPES = {
  hosted: 'stores the artifacts that you deploy',
  proxy: 'fetches from an upstream',
  group: 'combines several repositories',
  cache: 'a build cache for Gradle and Maven',
} as const

export type RepositoryType = keyof typeof REPOSITORY_TYPES

/** What a checked value of each type is. A size is in bytes, a duration stays text such as `90d`. */
export type Values = {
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

/** The cluster features that settings need, oldest first. */
export const SETTING_FEATURES = [
  'upstream-settings',
  'build-caches',
  'group-challenges',
  'exclusive-groups',
] as const

export type SettingDeclaration = {
  readonly type: keyof Values
  /** The types of repository that have it. */
  readonly of: readonly RepositoryType[]
  readonly requiredOf?: RepositoryType
  /** As `--help` has it: in lower case, without a full stop. */
  readonly help: string
  /** What the flag takes, if the name of the type does not say it. */
  readonly argument?: string
  readonly choices?: readonly string[]
  readonly range?: readonly [least: number, most: number]
  /** What a text, or each member of a list, has to match, and what users are told otherwise. */
  readonly format?: { readonly pattern: RegExp; readonly rule: string; readonly example?: string }
  /** An empty list differs from a list that is not set. */
  readonly keepsEmpty?: true
  /** A wrong value may contain a secret, and is not repeated in the error. */
  readonly mayBeSecret?: true
  /** Its field in the console: in the form of a new repository, in that of all, or of clean-up. */
  readonly field?: {
    readonly label: string
    readonly form: 'add' | 'edit' | 'cleanup'
    /** The folded part of the form that has it. */
    readonly section?: 'login' | 'policy' | 'connection'
    /** Replaces `help` where that is written for the command line. */
    readonly hint?: string
  }
  /** The first `artifact-repo` that enforces it. While it is set, no older one may run. */
  readonly enforcedSince?: '0.3.0' | '0.4.0' | '0.7.0'
  /** The feature that all nodes need before it can be set. */
  readonly feature?: (typeof SETTING_FEATURES)[number]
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
