import type { HostCertificate } from '../../api-types/certificates.ts'
import { describeExpiry, describeOutlook } from '../../api-types/certificates-text.ts'
import type { Facts } from './facts.ts'
import { type Finding, orGood, problem, warning, withResponse } from './finding.ts'

/**
 * Checks the certificates of the repository and of the routes' hosts. Without ACME, a route's host
 * that has none is no finding, since a load balancer may provide its TLS.
 */
export function checkRouteCertificates({ certificates: response, nowMs }: Facts): Finding[] {
  return withResponse(response, ({ isAutomatic, certificates }) => {
    const checked = certificates.filter(
      ({ state, isRepository }) => isAutomatic || isRepository || state !== 'unmanaged',
    )
    if (checked.length === 0) return []
    const findings = checked.flatMap((certificate) => findingOf(certificate, nowMs) ?? [])
    const holders = checked.some(({ isRepository }) => isRepository) ? ['the repository'] : []
    if (checked.some(({ isRepository }) => !isRepository)) {
      holders.push(isAutomatic ? "every route's host" : 'every host with a certificate file')
    }
    const verb = holders.length === 1 ? 'has' : 'have'
    return orGood(findings, `${holders.join(' and ')} ${verb} a current certificate`)
  })
}

function findingOf(certificate: HostCertificate, nowMs: number): Finding | undefined {
  const { host, state, expiresMs, obstacle } = certificate
  if (state === 'valid' && obstacle === undefined) return undefined
  const fact =
    expiresMs === undefined
      ? `${host} has no certificate`
      : `the certificate of ${host} ${describeExpiry(certificate, nowMs)}`
  const isFirstOrder = state === 'missing' && obstacle === undefined
  const severity = state === 'valid' || state === 'unmanaged' || isFirstOrder ? warning : problem
  const next = obstacle?.next ?? 'aether route list'
  return severity(`${fact}: ${describeOutlook(certificate, nowMs)}`, next)
}
