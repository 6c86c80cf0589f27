import type { ServiceToken } from '../../slice/service/index.ts'
import type { TokenStore } from '../access/token-store.ts'

const converted = new WeakMap<object, readonly ServiceToken[]>()

/** The tokens that services accept: the same array until one of them changes. */
export function serviceTokens({ permanent }: TokenStore): readonly ServiceToken[] {
  const tokens =
    converted.get(permanent) ??
    permanent.flatMap(({ sha256, name, role, blueprint }): ServiceToken[] => {
      if (role === 'admin') return [{ sha256, name }]
      return role === 'release' && blueprint !== undefined ? [{ sha256, name, blueprint }] : []
    })
  converted.set(permanent, tokens)
  return tokens
}
