/** The model that `aether config` manages, shared by configuration files and server state. */

import { describeGrant } from '../api-types/any-grant.ts'
import type { AnyGrant } from '../api-types/grants.ts'
import type { RepositoryType, SettingValues } from '../api-types/repository-settings.ts'
import type { TrustRule } from '../api-types/trust.ts'
import type { WebhookEvent } from '../api-types/webhooks.ts'

/**
 * A repository's settings. Values that equal their defaults are omitted, except for `versions` of a
 * hosted repository.
 */
export type RepositoryEntry = SettingValues & {
  readonly type: RepositoryType
  /** A secret reference, which names an environment variable, such as `${CENTRAL_PASSWORD}`. */
  readonly password?: string | undefined
}

/** `allGroups` confirms a `release` role without groupIds. The server does not store it. */
export type TrustEntry = TrustRule & { readonly allGroups?: boolean | undefined }

export type WebhookEntry = {
  /** A URL or a secret reference. */
  readonly url: string
  /** The events to send. Undefined means the default events. */
  readonly events?: readonly WebhookEvent[] | undefined
  readonly repository?: string | undefined
  readonly groupId?: string | undefined
}

export type Configuration = {
  readonly repositories: ReadonlyMap<string, RepositoryEntry>
  /** Block reasons, keyed by target. */
  readonly blocks: ReadonlyMap<string, string>
  /** Grants, keyed by `grantKey`. */
  readonly grants: ReadonlyMap<string, AnyGrant>
  readonly trust: ReadonlyMap<string, TrustEntry>
  readonly webhooks: ReadonlyMap<string, WebhookEntry>
}

export type Section = keyof Configuration

/** A server's configuration, plus the state needed to check whether a file can be applied to it. */
export type ServerState = Configuration & {
  /** The repositories declared in `aether.toml`. They are also included in `repositories`. */
  readonly declared: ReadonlySet<string>
  /** The repositories that were added with a command. Only these can be removed. */
  readonly added: ReadonlySet<string>
  /** The hosted repositories that contain files. */
  readonly nonEmpty: ReadonlySet<string>
  readonly tokens: ReadonlySet<string>
  /** The SHA-256 of each webhook's URL. */
  readonly webhookDigests: ReadonlyMap<string, string | undefined>
}

/** Returns a grant's unique key, such as `to group:payments to deploy com.acme in releases`. */
export function grantKey(grant: AnyGrant): string {
  return describeGrant(grant)
}

export function grantsByKey(grants: readonly AnyGrant[]): ReadonlyMap<string, AnyGrant> {
  return new Map(grants.map((grant) => [grantKey(grant), grant]))
}

export type Variables = Readonly<Record<string, string | undefined>>

/** Returns the secret reference to write in an export, such as `${CENTRAL_PASSWORD}`. */
export function secretReference(kind: 'PASSWORD' | 'WEBHOOK', name: string): string {
  const prefix = name.toUpperCase().replaceAll('-', '_').replace(/^\d/, '_$&')
  return `\${${prefix}_${kind}}`
}

/** Returns the variable name in a secret reference, or undefined if `text` is not a reference. */
export function variableOf(text: string): string | undefined {
  return /^\$\{([a-z_]\w*)\}$/i.exec(text)?.[1]
}

/**
 * Resolves a secret reference, or returns other text unchanged. Returns undefined if the variable
 * is unset or empty.
 */
export function resolveSecret(text: string, variables: Variables): string | undefined {
  const variable = variableOf(text)
  if (variable === undefined) return text
  // A secret written with an editor or `echo` ends with a line break.
  return variables[variable]?.replace(/[\r\n]+$/, '') || undefined
}
