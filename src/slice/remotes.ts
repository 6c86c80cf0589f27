import type { Result } from '../base/result.ts'

/**
 * Servers outside of the cluster, asked over HTTP. Nothing is remembered and nothing repeated: that
 * is up to whoever asks.
 */
export interface Remotes {
  /**
   * Asks for what is at `path`, percent-encoded, below the URL of the remote. Resolves when the
   * head of an answer is there, of any status; redirects are followed. A failure says why there is
   * none.
   */
  get(
    remote: Remote,
    path: string,
    headers?: Readonly<Record<string, string>>,
  ): Promise<Result<RemoteAnswer, RemoteFailure>>
}

export type Remote = {
  /** A URL of `http` or `https`, without a slash at its end. */
  readonly url: string
  /** Sent with the password, to this server only. */
  readonly username?: string | undefined
  /** Instead of a user: the password is sent as a Bearer token. */
  readonly bearer?: boolean | undefined
  /** Instead of a user: the password is the value of this header, such as `Private-Token`. */
  readonly header?: string | undefined
  readonly password?: string | undefined
  /**
   * A file that contains the password. It is read for each request, so a new one counts at once.
   */
  readonly passwordFile?: string | undefined
  /** The environment variable that contains it instead. */
  readonly passwordVariable?: string | undefined
  /**
   * The authority that signed the server's certificate, besides those that are known anyway: a PEM
   * file, or its text.
   */
  readonly certificateAuthority?: string | undefined
  /** The URL of the HTTP proxy on the way there, instead of that of the usual variables. */
  readonly httpProxy?: string | undefined
  /** How long to wait for an answer without its body, and for the tunnel of an HTTP proxy. */
  readonly timeoutMs?: number | undefined
  /** Called before each redirect is followed. The request fails if this returns false. */
  readonly mayRedirect?: ((url: string) => boolean) | undefined
}

export type RemoteAnswer = {
  readonly status: number
  /** The reason phrase of the status line. */
  readonly statusText?: string | undefined
  /** Where the last redirect led; undefined without one. */
  readonly redirectedTo?: string | undefined
  /** By their names in lowercase. */
  readonly headers: Readonly<Record<string, string | undefined>>
  /** As it is sent. Throws when it ends early or stalls. Read it, or call `discard`. */
  readonly body: AsyncIterable<Uint8Array>
  /** Reads no more of the body. */
  discard(): void
}

export type RemoteFailure = {
  readonly kind: 'no-answer'
  /** A part of a sentence, without secrets. */
  readonly reason: string
  /**
   * `slow`: `timeoutMs` has passed. `denied`: the HTTP proxy rejected the tunnel with a 4xx.
   * Nodes up to 0.6.0 report no cause.
   */
  readonly cause?: 'slow' | 'denied' | undefined
}
