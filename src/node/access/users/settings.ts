import { resolve } from 'node:path'
import * as z from 'zod'
import { isSecureUrl } from '../../../base/secure-url.ts'
import { boolean, durationWithUnit } from '../../../slice/index.ts'

const Text = z.string().min(1)

const Path = Text.transform((path) => resolve(path))

const Duration = durationWithUnit('must be a duration such as "10m" or "90d"')

const LdapFilter = z.string().regex(/^\(.+\)$/, 'must be an LDAP filter in parentheses')

const LdapSection = z.strictObject({
  /** Required. `ldap://` is upgraded with StartTLS, except on loopback. */
  url: z.string().regex(/^ldaps?:\/\/[^/\s]+\/?$/, 'must be like ldaps://ldap.example.com'),
  /** A PEM file with the CAs to trust instead of Node's default CAs. */
  certificateAuthority: Path.optional(),
  /** The account that searches for users and groups. Without it, searches are anonymous. */
  bindDn: Text.optional(),
  /** A file with the password of `bind_dn`. */
  bindPasswordFile: Path.optional(),
  /** Required. The base DN for user searches. */
  base: Text,
  /** The attribute with the sign-in name. */
  userAttribute: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/i, 'must be an attribute such as uid or sAMAccountName')
    .default('uid'),
  /**
   * An LDAP filter that selects who may sign in. An account that stops matching the filter is
   * suspended.
   */
  userFilter: LdapFilter.default('(objectClass=*)'),
  /**
   * The base DN for group searches; `base` by default. Groups are identified only by their `cn`, so
   * choose a subtree in which only administrators can create groups.
   */
  groupBase: Text.optional(),
  /**
   * The LDAP filter that finds group memberships. `{dn}` is replaced with the DN of a user or a
   * nested group, and `{name}` with the user name.
   */
  groupFilter: LdapFilter.default('(|(member={dn})(uniqueMember={dn})(memberUid={name}))'),
})

/** A claim such as `hd=example.com`. As in a trust rule, `*` in the value matches any text. */
const RequiredClaim = z
  .string()
  .regex(/^[^=]+=.+$/, 'must be name=value, such as "hd=example.com"')
  .transform((text) => {
    const separator = text.indexOf('=')
    return { name: text.slice(0, separator).trim(), pattern: text.slice(separator + 1).trim() }
  })

export const DEFAULT_GROUPS_CLAIM = 'groups'

const OidcSection = z.strictObject({
  /** Required. The provider's URL. */
  issuer: z.string().refine(isSecureUrl, 'must be an https URL'),
  /** Required. The client ID that you registered with the provider. */
  clientId: Text,
  /** A file with the client secret. A public client has none. */
  clientSecretFile: Path.optional(),
  /**
   * The scopes to request. Defaults to whichever of `profile`, `email`, `groups` and
   * `offline_access` the provider advertises.
   */
  scopes: z.array(Text).optional(),
  /** The claim with the user's name. Choose a claim that users cannot change themselves. */
  usernameClaim: Text.default('preferred_username'),
  /** The claim with the groups. Dots select nested fields, as in `realm_access.roles`. */
  groupsClaim: Text.default(DEFAULT_GROUPS_CLAIM),
  /** Claims that an account must have to sign in, such as `["hd=example.com"]`. All must match. */
  requiredClaims: z.array(RequiredClaim).default([]),
  /** An account must be in at least one of these groups to sign in. */
  requiredGroups: z.array(Text).min(1).optional(),
  /**
   * Sends `prompt=consent`. Enabled by default for providers that may require it to issue a refresh
   * token.
   */
  promptConsent: z.optional(boolean()),
})

/**
 * Returns refinement options that report `error` only if the section has no other issues. The
 * message quotes the whole section, in which an unknown key might hold a password.
 */
function errorIfOtherwiseValid(error: string) {
  return { error, when: ({ issues }: z.core.ParsePayload) => issues.length === 0 }
}

const DEFAULT_RECHECK = '10m'

/** The `[sign_in]` section of aether.toml. Allows one provider, so that user names are unique. */
export const SignInSection = z
  .strictObject({
    /** The default and maximum lifetime of a personal token. */
    tokenLifetime: z.prefault(Duration, '90d'),
    /** How often a user's account and groups are rechecked with the provider. */
    recheck: z.prefault(Duration, DEFAULT_RECHECK),
    /** Sign-in by LDAP or Active Directory. */
    ldap: LdapSection.refine(
      ({ bindDn, bindPasswordFile }) => (bindDn === undefined) === (bindPasswordFile === undefined),
      errorIfOtherwiseValid('needs bind_dn and bind_password_file together'),
    ).optional(),
    /** Sign-in by OpenID Connect. Cannot be combined with `ldap`. */
    oidc: OidcSection.optional(),
  })
  .refine(
    ({ ldap, oidc }) => ldap === undefined || oidc === undefined,
    errorIfOtherwiseValid('accepts either [sign_in.oidc] or [sign_in.ldap], not both'),
  )
  .refine(
    ({ ldap, oidc, recheck }) =>
      ldap !== undefined || oidc !== undefined || recheck === Duration.parse(DEFAULT_RECHECK),
    errorIfOtherwiseValid(
      'must include either [sign_in.oidc] or [sign_in.ldap] when "recheck" is set',
    ),
  )

export type SignInSettings = z.output<typeof SignInSection>
export type LdapSettings = z.output<typeof LdapSection>
export type OidcSettings = z.output<typeof OidcSection>
