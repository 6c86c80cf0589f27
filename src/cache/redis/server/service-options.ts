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
  /** The user with this name and token; when they are wrong, perhaps a sentence that says why. */
  readonly userOf: (name: string, token: string) => User | Unchecked | string | undefined
  /** Up to 2^32. */
  readonly random: () => number
  /** What INFO says about this process. */
  readonly process?:
    | { readonly id: number; readonly port: number; usage(): ProcessUsage }
    | undefined
  /** Makes what stops one script; without it a script has a fixed number of steps. */
  readonly scriptGuard?: (() => Guard) | undefined
}
