/** Messages about tokens and passwords, shared by the CLI and the console. */
import type { Token } from '../api-types/tokens.ts'
import type { User } from '../api-types/users.ts'
import { shellWord } from '../base/shell-word.ts'
import { isLoopbackUrl } from './user-text.ts'

export const CLUSTER_TOKEN_NOTE =
  'This is a cluster token, not a personal token: ' +
  "it stays valid even if its creator's account is removed."

export const ADMIN_TOKEN_IN_BUILDS =
  "third-party code in your builds could read an administrator's token"

/** Explains why a build with this new cluster token may get 403 for its dependencies. */
export function limitedReadingNote({ name, groupIds, repositories }: Token): string | undefined {
  if (groupIds === undefined && repositories === undefined) return undefined
  return `The token's scope also limits what it can read. To let builds read their other dependencies: aether grant token:${shellWord(name)} read`
}

/** Warns about cluster tokens that stay valid after their creator is removed, reset or disabled. */
export function remainingTokensWarning({ name, clusterTokens = [] }: User): string | undefined {
  if (clusterTokens.length === 0) return undefined
  const tokens = clusterTokens.map((token) => `${token.name} (${token.role})`).join(', ')
  return `${name} has created cluster tokens, which stay valid until they are revoked: ${tokens}`
}

export function clearTextWarning(url: string): string | undefined {
  if (!url.startsWith('http:') || isLoopbackUrl(url)) return undefined
  return `${url} does not use TLS: others can read your password`
}
