import type { ServiceToken } from '../../slice/service/index.ts'
import type { TokenStore } from '../access/token-store.ts'

const converted = new WeakMap<object, readonly ServiceToken[]>()

/** Returns the tokens that services accept. The same array is returned until a token changes. */
export function serviceTokens({ all }: TokenStore): readonly ServiceToken[] {
  const tokens =
    converted.get(all) ??
    all.flatMap(({ sha256, name, role, blueprint, expiresMs }): ServiceToken[] => {
      if (role === 'admin') return [{ sha256, name, expiresMs }]
      const isRelease = role === 'release' && blueprint !== undefined
      return isRelease ? [{ sha256, name, blueprint, expiresMs }] : []
    })
  converted.set(all, tokens)
  return tokens
}
