/**
 * The control keys below `acme/`. Like all control values they are encrypted and backed up.
 *
 *     host/<name>        a host's certificate, and its unfinished order, as JSON
 *     account/<digest>   the private key of the account at the directory URL with that SHA-256
 *     url/<digest>       the account's URL, by the SHA-256 of the directory URL and that key
 *     resumed            the state of the restore after which an administrator has allowed orders
 */
import { sha256Hex } from '../../base/hash.ts'
import { ACME_HOST_PREFIX, ACME_PREFIX } from '../../base/stored-names.ts'

export const HOSTS = ACME_HOST_PREFIX

export function accountKeyOf(directory: string): string {
  return `${ACME_PREFIX}account/${sha256Hex(directory)}`
}

/** The name depends on the private key too, since a restore can replace that. */
export function accountUrlKeyOf(directory: string, privateKey: string): string {
  return `${ACME_PREFIX}url/${sha256Hex(directory + privateKey)}`
}

export type HostRecord = {
  readonly certificate?: IssuedCertificate | undefined
  readonly progress?: Progress | undefined
  /** Start of the latest attempt that was not the retry of a refused order. */
  readonly orderedMs: number
}

export type IssuedCertificate = {
  /** The directory URL of its authority. */
  readonly directory: string
  readonly chain: string
  readonly key: string
  /** When it was received. Its own start time is often backdated. */
  readonly receivedMs: number
  readonly untilMs: number
  /** Whether an administrator has asked for its renewal. */
  readonly isRenewalRequested?: true | undefined
}

/** The attempts to get a host's next certificate from one authority. */
export type Progress = {
  readonly directory: string
  /** Start of the latest attempt. */
  readonly startedMs: number
  /** The node that is making an attempt, and how often that attempt has been interrupted. */
  readonly claim?: { readonly node: string; readonly interruptions: number } | undefined
  readonly order?: PlacedOrder | undefined
  readonly failure?: Failure | undefined
}

/** What any node needs to finish an order. */
export type PlacedOrder = {
  readonly url: string
  /** The private key of the ordered certificate. */
  readonly key: string
  readonly challenge?: Challenge | undefined
}

/** Routers answer HTTP-01 on port 80, and the repository's listener TLS-ALPN-01 on port 443. */
export type ChallengeType = 'http-01' | 'tls-alpn-01'

export type Challenge = {
  readonly token: string
  readonly response: string
  /** The response in the form of TLS-ALPN-01. Absent for HTTP-01. */
  readonly certificate?: Pick<IssuedCertificate, 'chain' | 'key'> | undefined
}

export type Failure = {
  /**
   * Only a refusal counts against the authority's limits. After an outage, the same order is
   * continued.
   */
  readonly kind: 'refused' | 'unavailable'
  readonly reason: string
  /** Number of consecutive failures. */
  readonly count: number
  readonly retryMs: number
  /** The time before which the authority has asked not to retry. */
  readonly notBeforeMs?: number | undefined
}
