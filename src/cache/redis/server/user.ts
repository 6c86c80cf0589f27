/** An authenticated client, and the caches that it may use. */
export type User = {
  readonly name: string
  /** The blueprint whose databases and caches these are. */
  readonly space: string
  /** Reports whether the user's token was revoked after authentication. */
  readonly isRevoked?: () => boolean
}

/** Result for a token that cannot be checked at the moment. The token may still be valid. */
export type Unchecked = {
  readonly detail: string
  /** The pending check. Authentication can be retried when it resolves. */
  readonly asked?: Promise<void>
}
