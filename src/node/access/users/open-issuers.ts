/** Detects OIDC settings that let anyone with an account at a public provider sign in. Pure. */
import type { OidcSettings } from './settings.ts'

export const GOOGLE = /^https:\/\/accounts\.google\.com\/$/

const OPEN_ISSUERS = [
  { issuer: GOOGLE, example: 'required_claims = ["hd=example.com"]' },
  { issuer: /^https:\/\/gitlab\.com\/$/, example: 'required_groups = ["your-group"]' },
  {
    issuer: /^https:\/\/login\.microsoftonline\.com\/(?:common|organizations|consumers)\//,
    example: 'required_claims = ["tid=<the id of your tenant>"]',
  },
]

/** Claims whose value is the same for all accounts, so requiring them restricts nobody. */
const COMMON_CLAIMS = ['aud', 'azp', 'email_verified', 'iss']

/** Returns a warning with the fix if the settings let anyone sign in; otherwise undefined. */
export function whyOpenToAnyone(settings: OidcSettings): string | undefined {
  const { issuer, requiredClaims, requiredGroups } = settings
  const open = OPEN_ISSUERS.find((each) => each.issuer.test(new URL(issuer).href))
  const isLimited =
    requiredGroups !== undefined ||
    requiredClaims.some(({ name, pattern }) => !COMMON_CLAIMS.includes(name) && /\w/.test(pattern))
  if (open === undefined || isLimited) return undefined
  const remedy = `add ${open.example} to [sign_in.oidc] in aether.toml`
  return `anyone with an account at ${issuer} can sign in; ${remedy}`
}
