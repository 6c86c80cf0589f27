import type { Match } from '../../slice/route-table/index.ts'

/**
 * Path prefix that certificate authorities request over plain HTTP to verify who controls a host.
 */
export const CHALLENGES = '/.well-known/acme-challenge/'

/** Returns a route that forwards ACME challenges to a local ACME client, such as certbot. */
export function challengeMatch(port: number): Match {
  const targets = [{ instance: 'acme', port, isLeaving: false }]
  const route = { path: `${CHALLENGES}*`, blueprint: '', slice: `port ${port}`, targets }
  return { route, prefix: '' }
}
