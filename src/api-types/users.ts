import * as z from 'zod/mini'
import { endpoint, type Infer, Word } from './endpoint.ts'
import { Permission } from './grants.ts'
import { CallerToken, NewToken, PERSONAL_TOKEN, Token } from './tokens.ts'

/** A local user, or a person who has signed in at the identity provider. */
export const User = z.object({
  name: z.string(),
  groups: z.array(z.string()),
  /** Time of the last sign-in, or 0 for a local user who has never signed in. */
  signedInMs: z.number(),
  /** When the identity provider last confirmed the account and its groups. */
  confirmedMs: z.number(),
  /**
   * Start of the user's suspension. No token works until the provider confirms the account again.
   */
  leftMs: z.optional(z.number()),
  suspendedBecause: z.optional(z.string()),
  /** Explains why groups may be missing, and how to fix that. */
  warning: z.optional(z.string()),
  tokens: z.array(Token),
  isLocal: z.optional(z.boolean()),
  /** Expiry of the link for setting a password. Present while a local user has no password. */
  linkExpiresMs: z.optional(z.number()),
  /** When an administrator disabled the user, who can neither sign in nor use a token. */
  disabledMs: z.optional(z.number()),
  /** End of the lockout after too many wrong passwords. Until then, a node rejects sign-ins. */
  lockedUntilMs: z.optional(z.number()),
  /** Valid cluster tokens that the user created, directly or through another such token. */
  clusterTokens: z.optional(z.array(Token)),
})
export type User = Infer<typeof User>

export const SignedIn = z.extend(NewToken, {
  user: z.string(),
  groups: z.array(z.string()),
})
export type SignedIn = Infer<typeof SignedIn>

const Url = z.url({ protocol: /^https?$/ }).check(z.maxLength(8_192))

/**
 * Format of a PKCE code verifier (RFC 7636), which is also required of the code challenge and of
 * `state`.
 */
const RandomText = z.string().check(z.regex(/^[\w.~-]{43,128}$/))

export const TypedName = z.string().check(z.maxLength(256))
export const TypedPassword = z.string().check(z.maxLength(1_024))

export const signInMethod = endpoint({
  method: 'GET',
  path: '/sign-in',
  summary: 'Get the available sign-in methods',
  right: 'anyone',
  response: z.object({
    /** The type of identity provider. */
    method: z.enum(['oidc', 'ldap', 'none']),
    /** Whether local users exist. They sign in with a password regardless of `method`. */
    hasLocalUsers: z.optional(z.boolean()),
    /** The realm that Ivy and sbt credentials must specify. */
    realm: z.optional(z.string()),
  }),
})

export const signInWithPassword = endpoint({
  method: 'POST',
  path: '/sign-in/password',
  summary: 'Sign in with the password of a local user or an LDAP account',
  right: 'anyone',
  audit: { action: 'sign in' },
  body: z.strictObject({ username: TypedName, password: TypedPassword }),
  response: SignedIn,
})

export const startSignIn = endpoint({
  method: 'GET',
  path: '/sign-in/authorization',
  summary: 'Get the URL at which a browser signs in with OpenID Connect',
  right: 'anyone',
  query: z.object({ redirectUri: Url, state: RandomText, codeChallenge: RandomText }),
  response: z.object({ url: Url }),
})

export const signInCallback = endpoint({
  method: 'GET',
  path: '/sign-in/callback',
  summary:
    "Forward the OpenID provider's response to the client that started the sign-in: the console or the CLI",
  right: 'anyone',
  query: z.object({ state: RandomText }),
  otherStatuses: {
    303: 'Redirects to the console, or to a loopback port if `state` starts with a port number',
  },
  response: { mediaType: 'text/plain' },
})

export const finishSignIn = endpoint({
  method: 'POST',
  path: '/sign-in/code',
  summary: "Sign in with the OpenID provider's response",
  right: 'anyone',
  audit: { action: 'sign in' },
  body: z.strictObject({
    /** The redirect URI, including the query that the provider added. */
    callbackUrl: Url,
    state: RandomText,
    codeVerifier: RandomText,
  }),
  response: SignedIn,
})

export const signOut = endpoint({
  method: 'POST',
  path: '/sign-out',
  summary: 'Revoke the personal token sent in the request, even if it is suspended',
  right: 'anyone',
  audit: { action: 'revoke' },
  body: z.strictObject({ token: z.string().check(z.regex(PERSONAL_TOKEN)) }),
  response: z.object({ isRevoked: z.boolean() }),
})

export const whoAmI = endpoint({
  method: 'GET',
  path: '/me',
  summary: "Get the caller's identity and permissions",
  right: 'anyone',
  response: z.object({
    name: z.string(),
    permissions: z.array(Permission),
    artifactPermissions: z.optional(z.array(Permission)),
    /** The token name, if the token was issued by a sign-in. */
    loginToken: z.optional(Word),
    /** The request's token, if it expires and is neither a sign-in nor a CI job's. */
    token: z.optional(CallerToken),
    /** The blueprint that a token with the role `release` may update. */
    releases: z.optional(z.string()),
    /** The blueprints whose status and logs the caller was granted. */
    views: z.optional(z.array(z.string())),
    /** The server's URL for links and build files. Absent without the setting `public_url`. */
    publicUrl: z.optional(z.string()),
  }),
})

export const listUsers = endpoint({
  method: 'GET',
  path: '/users',
  summary: 'List local users and users who have signed in, with their groups and tokens',
  right: 'administer',
  response: z.object({
    users: z.array(User),
    /** Describes an unsafe sign-in setting, and how to fix it. */
    warning: z.optional(z.string()),
  }),
})

export const removeUser = endpoint({
  method: 'DELETE',
  path: '/users/{name}',
  summary: 'Remove a user with their personal tokens and grants',
  right: 'administer',
  audit: { action: 'remove', subject: 'user:{name}' },
  query: z.object({
    /** What happens to the cluster tokens that the user created. Required if there are any. */
    tokens: z.optional(z.enum(['revoke', 'keep'])),
  }),
  response: z.extend(User, { revokedTokens: z.optional(z.array(Word)) }),
})

export const disableUser = endpoint({
  method: 'POST',
  path: '/users/{name}/disable',
  summary: "Disable a user's sign-in and personal tokens without deleting anything",
  right: 'administer',
  audit: { action: 'disable', subject: 'user:{name}' },
  response: User,
})

export const enableUser = endpoint({
  method: 'POST',
  path: '/users/{name}/enable',
  summary: "Re-enable a disabled user's sign-in and personal tokens",
  right: 'administer',
  audit: { action: 'enable', subject: 'user:{name}' },
  response: User,
})

export const unlockUser = endpoint({
  method: 'POST',
  path: '/users/{name}/unlock',
  summary: "Reset a user's failed sign-in attempts on all nodes",
  right: 'administer',
  audit: { action: 'unlock', subject: 'user:{name}' },
  response: User,
})

export const revokeUserToken = endpoint({
  method: 'DELETE',
  path: '/users/{name}/tokens/{token}',
  summary: 'Revoke one personal token of a user',
  right: 'administer',
  audit: { action: 'revoke', subject: 'personal token {token} of user:{name}' },
  response: Token,
})
