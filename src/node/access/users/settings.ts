import { resolve } from 'node:path'
import * as z from 'zod'
import { boolean, durationWithUnit } from '../../../slice/index.ts'
import { isSecureUrl } from '../secure-url.ts'

const Text = z.string().min(1)

const Path = Text.transform((path) => resolve(path))

const Duration = durationWithUnit('must be a time such as "10m" or "90d"')

const LdapFilter = z.string().regex(/^\(.+\)$/, 'must be an LDAP filter in parentheses')

const LdapSection = z.strictObject({
  /** `ldap://` is upgraded with StartTLS, except on loopback. */
  url: z.string().regex(/^ldaps?:\/\/[^/\s]+\/?$/, 'must be like ldaps://ldap.example.com'),
  certificateAuthority: Path.optional(),
  /** The account that searches for people and groups. Without one the search is anonymous. */
  bindDn: Text.optional(),
  bindPasswordFile: Path.optional(),
  base: Text,
  userAttribute: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/i, 'must be an attribute such as uid or sAMAccountName')
    .default('uid'),
  /** An account that stops matching it is suspended. */
  userFilter: LdapFilter.default('(objectClass=*)'),
  groupBase: Text.optional(),
  groupFilter: LdapFilter.default('(|(member={dn})(uniqueMember={dn})(memberUid={name}))'),
})

/** `hd=example.com`. As in a trust rule, `*` in the value stands for any text. */
const RequiredClaim = z
  .string()
  .regex(/^[^=]+=.+$/, 'must be name=value, such as "hd=example.com"')
  .transform((text) => {
    const at = text.indexOf('=')
    return { name: text.slice(0, at).trim(), pattern: text.slice(at + 1).trim() }
  })

export const DEFAULT_GROUPS_CLAIM = 'groups'

const OidcSection = z.strictObject({
  issuer: z.string().refine(isSecureUrl, 'must be an https URL'),
  clientId: Text,
  clientSecretFile: Path.optional(),
  /** By default `openid` and those of the usual ones that the provider announces. */
  scopes: z.array(Text).optional(),
  usernameClaim: Text.default('preferred_username'),
  groupsClaim: Text.default(DEFAULT_GROUPS_CLAIM),
  /** An account needs all of these claims, and one of these groups. */
  requiredClaims: z.array(RequiredClaim).default([]),
  requiredGroups: z.array(Text).min(1).optional(),
  /** Sends `prompt=consent`. By default where a provider may issue no refresh token without it. */
  promptConsent: z.optional(boolean()),
})

/** Such a refusal quotes the whole section, where an unknown key may hold a password. */
function ofValidSection(error: string) {
  return { error, when: ({ issues }: z.core.ParsePayload) => issues.length === 0 }
}

/** `[sign_in]` of aether.toml. One provider only, so that a user's name means one person. */
export const SignInSection = z
  .strictObject({
    /** The default and the longest life of a personal token. */
    tokenLifetime: z._default(Duration, 90 * 86_400_000),
    /** How often the provider is asked whether a user is still there, and in which groups. */
    recheck: z._default(Duration, 10 * 60_000),
    ldap: LdapSection.refine(
      ({ bindDn, bindPasswordFile }) => (bindDn === undefined) === (bindPasswordFile === undefined),
      ofValidSection('needs bind_dn and bind_password_file together'),
    ).optional(),
    oidc: OidcSection.optional(),
  })
  .refine(
    ({ ldap, oidc }) => (ldap === undefined) !== (oidc === undefined),
    ofValidSection('needs either [sign_in.oidc] or [sign_in.ldap]'),
  )

export type SignInSettings = z.output<typeof SignInSection>
export type LdapSettings = z.output<typeof LdapSection>
export type OidcSettings = z.output<typeof OidcSection>
