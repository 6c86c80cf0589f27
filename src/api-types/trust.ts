import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'
import { RoleQuery, ScopedRole, TokenName } from './tokens.ts'

const Text = z
  .string()
  .check(z.regex(/^\P{C}{1,512}$/u, 'must be a single line of 1 to 512 characters'))

/** A public key in JSON Web Key format (RFC 7517). */
const PublicKey = z
  .looseObject({ kty: z.enum(['RSA', 'EC', 'OKP']) })
  .check(z.refine((key) => !('d' in key), 'must be a public key, not a private key'))

/** Gives a role to every CI job whose OIDC token has this issuer, audience and claims. */
export const TrustRule = z.strictObject({
  ...ScopedRole.shape,
  name: TokenName,
  issuer: Text,
  audience: Text,
  /** Claims that the token must all match. In a value, `*` matches any text. */
  claims: z.record(Text, Text),
  /** The issuer's signing keys, if the server cannot fetch them. */
  keys: z.optional(z.array(PublicKey).check(z.minLength(1))),
})
export type TrustRule = Infer<typeof TrustRule>

export const listTrustRules = endpoint({
  method: 'GET',
  path: '/trust',
  summary: 'List the trust rules for CI jobs',
  right: 'administer',
  response: z.object({
    rules: z.array(TrustRule),
    /** One warning for each rule that outsiders' CI jobs could match. */
    warnings: z.optional(z.array(z.object({ rule: z.string(), text: z.string() }))),
  }),
})

export const addTrustRule = endpoint({
  method: 'POST',
  path: '/trust',
  summary: 'Accept the OIDC tokens of certain CI jobs as passwords',
  right: 'administer',
  audit: { action: 'trust' },
  query: RoleQuery,
  body: TrustRule,
  // The rule must fit into one control state value.
  bodyBytesMax: 32 * 1_024,
  status: 201,
  response: TrustRule,
})

export const exchangeJobToken = endpoint({
  method: 'POST',
  path: '/trust/exchange',
  summary: "Exchange a CI job's OIDC token for a one-hour token with the same permissions",
  right: 'authenticated',
  audit: { action: 'create' },
  response: z.object({ token: z.string(), expiresMs: z.number() }),
})

export const removeTrustRule = endpoint({
  method: 'DELETE',
  path: '/trust/{name}',
  summary: 'Remove a trust rule and its grants',
  right: 'administer',
  audit: { action: 'distrust', subject: 'trust:{name}' },
  response: TrustRule,
})
