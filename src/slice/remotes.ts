import type { Result } from '../base/result.ts'

/** An HTTP client for servers outside the cluster. Caching and retries are left to the caller. */
export interface Remotes {
  /**
   * Requests the percent-encoded `path` under the remote's URL, and follows redirects. Resolves
   * when the response headers arrive, whatever the status. A failure means that there was no
   * response.
   */
  get(
    remote: Remote,
    path: string,
    headers?: Readonly<Record<string, string>>,
  ): Promise<Result<RemoteResponse, RemoteFailure>>
  /** Returns a value that changes with the credentials, such as when a password file is edited. */
  credentialsId(remote: Remote): Promise<string>
  /**
   * Reports whether the remote is on a private address, without contacting it. A name that does not
   * resolve counts as private, unless an HTTP proxy resolves it.
   */
  isInternal(remote: Remote): Promise<boolean>
}

export type Remote = {
  /** An `http` or `https` URL without a trailing slash. */
  readonly url: string
  /** The user name. It is sent with the password, and only to this server. */
  readonly username?: string | undefined
  /** Sends the password as a Bearer token, without a user name. */
  readonly bearer?: boolean | undefined
  /** Sends the password in this header, such as `Private-Token`, without a user name. */
  readonly header?: string | undefined
  readonly password?: string | undefined
  /**
   * A file that contains the password. It is read for each request, so changes apply immediately.
   */
  readonly passwordFile?: string | undefined
  /** An environment variable that contains the password. */
  readonly passwordVariable?: string | undefined
  /** An additional trusted CA for the server's certificate: the path of a PEM file, or PEM text. */
  readonly certificateAuthority?: string | undefined
  /** The URL of the HTTP proxy to use. It overrides the proxy environment variables. */
  readonly httpProxy?: string | undefined
  /** Timeout for the response headers, and for opening the tunnel through an HTTP proxy. */
  readonly timeoutMs?: number | undefined
  /** Called before each redirect is followed. The request fails if this returns false. */
  readonly mayRedirect?: ((url: string) => boolean) | undefined
}

export type RemoteResponse = {
  readonly status: number
  /** The reason phrase of the status line. */
  readonly statusText?: string | undefined
  /** The URL of the last redirect, or undefined if there was none. */
  readonly redirectedTo?: string | undefined
  /** The response headers, with lowercase names. */
  readonly headers: Readonly<Record<string, string | undefined>>
  /**
   * The streamed body. Read it, or call `discard`. It throws if it is truncated, and with the code
   * `ETIMEDOUT` if it stalls.
   */
  readonly body: AsyncIterable<Uint8Array>
  /** Discards the rest of the body. */
  discard(): void
}

export type RemoteFailure = {
  readonly kind: 'no-answer'
  /** A sentence fragment for error messages. It contains no secrets. */
  readonly reason: string
  readonly cause?: RemoteCause | undefined
}

/** Why a request to a remote failed. */
export type RemoteCause =
  /** The host name was not found. */
  | 'dns'
  /** The host refused the connection or did not accept it in time, or there is no route to it. */
  | 'unreachable'
  /** The remote did not respond within `timeoutMs`. */
  | 'slow'
  /** Waiting for a connection took too long. */
  | 'timeout'
  /** The remote's certificate is not trusted, or the configured CA cannot be read. */
  | 'certificate'
  /** The port does not use TLS. */
  | 'not-tls'
  /** The TLS handshake failed for another reason. */
  | 'tls'
  /** The HTTP proxy rejected the request with a 4xx. */
  | 'denied'
  /** The HTTP proxy did not open a tunnel within `timeoutMs`. */
  | 'slow-proxy'
  /** The HTTP proxy is unreachable, broken or wrongly configured. */
  | 'proxy'
  /** The password or token cannot be read, or the remote rejected it. */
  | 'password'
  | 'other'
