import type { Match } from '../../slice/route-table/index.ts'

/**
 * Path prefix that certificate authorities request over plain HTTP to verify who controls a host.
 */
export const ACME_CHALLENGE_PREFIX = '/.well-known/acme-challenge/'

/** Returns a route that forwards ACME challenges to a local ACME client, such as certbot. */
export function challengeMatch(port: number): Match {
  const targets = [{ instance: 'acme', port, isLeaving: false }]
  const route = { path: `${ACME_CHALLENGE_PREFIX}*`, blueprint: '', slice: `port ${port}`, targets }
  return { route, prefix: '' }
}
