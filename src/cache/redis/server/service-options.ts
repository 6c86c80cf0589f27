import type { Caches } from '../../caches.ts'
import type { Guard } from '../../lua/index.ts'
import type { Unchecked, User } from './user.ts'

export type ProcessUsage = {
  readonly rssBytes: number
  readonly userMs: number
  readonly systemMs: number
}

export type ServiceOptions = {
  readonly caches: Caches
  readonly valueBytesMax: number
  /**
   * Authenticates a name and token. Returns the user, or `Unchecked` if the token cannot be
   * verified at the moment. For wrong credentials, returns the reason or undefined.
   */
  readonly userOf: (name: string, token: string) => User | Unchecked | string | undefined
  /** Returns a random integer below 2^32. */
  readonly random: () => number
  /** Process details for INFO. */
  readonly process?:
    | { readonly id: number; readonly port: number; usage(): ProcessUsage }
    | undefined
  /** Creates the guard that limits one script run. Without it, a script has a fixed step limit. */
  readonly scriptGuard?: (() => Guard) | undefined
}
