import type { ServiceToken } from '../../slice/service/index.ts'
import type { TokenStore } from '../access/token-store.ts'

/** Results of `serviceTokens`, keyed by the store's token list. */
const cache = new WeakMap<object, readonly ServiceToken[]>()

/** Returns the tokens that services accept. The same array is returned until a token changes. */
export function serviceTokens({ all }: TokenStore): readonly ServiceToken[] {
  const cached = cache.get(all)
  if (cached !== undefined) return cached
  const tokens = all.flatMap(({ sha256, name, role, blueprint, expiresMs }): ServiceToken[] => {
    if (role === 'admin') return [{ sha256, name, expiresMs }]
    const isRelease = role === 'release' && blueprint !== undefined
    return isRelease ? [{ sha256, name, blueprint, expiresMs }] : []
  })
  cache.set(all, tokens)
  return tokens
}
