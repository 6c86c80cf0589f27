/** An error at the key `path` of a blueprint file. `detail` explains what is allowed. */
export type Fault = {
  readonly path: readonly string[]
  readonly detail: string
  readonly kind?: FaultKind | undefined
}

/** The errors that callers treat specially. */
export type FaultKind =
  /** A required setting is absent. */
  | 'missing'
  | 'unknown-key'
  /** A setting refers to a port that `ports` does not list. */
  | 'unknown-port'
  /** No hosted repository has the slice's jar. */
  | 'not-deployed'
