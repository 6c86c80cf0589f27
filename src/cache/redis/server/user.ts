/** An authenticated client, and the caches that it may use. */
export type User = {
  readonly name: string
  /** The blueprint whose databases and caches these are. */
  readonly space: string
  /** Whether its token was taken back since it was shown. */
  readonly isRevoked?: () => boolean
}

/** The token cannot be checked now, which says nothing about it. */
export type Unchecked = {
  readonly detail: string
  /** Resolves when it is worth checking again. */
  readonly asked?: Promise<void>
}
