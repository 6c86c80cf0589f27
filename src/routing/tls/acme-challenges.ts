import type { Match } from '../../slice/route-table/index.ts'

/** Authorities of certificates ask here, without TLS, to see whose host it is. */
export const CHALLENGES = '/.well-known/acme-challenge/'

/** Leads to the program on this machine that has asked for a certificate, such as certbot. */
export function challengeMatch(port: number): Match {
  const targets = [{ instance: 'acme', port, isLeaving: false }]
  const route = { path: `${CHALLENGES}*`, blueprint: '', slice: `port ${port}`, targets }
  return { route, prefix: '' }
}
