/** Who a client is, and which caches it may use. */
export type User = {
  readonly name: string
  /** The blueprint whose databases and caches these are. */
  readonly space: string
  /** Whether its token was taken back since it was shown. */
  readonly isRevoked?: () => boolean
}
