/** Detects OIDC settings that would let anyone with an account at a public provider sign in. Pure. */
import type { OidcSettings } from './settings.ts'

export const GOOGLE = /^https:\/\/accounts\.google\.com\/$/

const OPEN_ISSUERS = [
  { issuer: GOOGLE, example: 'required_claims = ["hd=example.com"]' },
  { issuer: /^https:\/\/gitlab\.com\/$/, example: 'required_groups = ["your-group"]' },
  {
    issuer: /^https:\/\/login\.microsoftonline\.com\/(?:common|organizations|consumers)\//,
    example: 'required_claims = ["tid=<the id of your tenant>"]',
  },
  {
    // The tenant of all personal Microsoft accounts.
    issuer: /^https:\/\/login\.microsoftonline\.com\/9188040d-6c67-4c5b-b112-36a304b66dad\//,
    example: 'required_claims = ["email=*@example.com"]',
  },
]

/** Claims whose value is the same for all accounts, so requiring them restricts nobody. */
const COMMON_CLAIMS = ['aud', 'azp', 'email_verified', 'iss']

/** Returns the reason to refuse all sign-ins, with the fix, if the settings would admit anyone. */
export function whyOpenToAnyone(settings: OidcSettings): string | undefined {
  const { issuer, requiredClaims, requiredGroups } = settings
  const open = OPEN_ISSUERS.find((each) => each.issuer.test(new URL(issuer).href))
  const isLimited =
    requiredGroups !== undefined ||
    requiredClaims.some(({ name, pattern }) => !COMMON_CLAIMS.includes(name) && /\w/.test(pattern))
  if (open === undefined || isLimited) return undefined
  const remedy = `add ${open.example} to [sign_in.oidc] in aether.toml`
  return `single sign-on is off, because it would admit anyone with an account at ${issuer}; ${remedy}`
}
