import { Gauge, type Registry } from 'prom-client'
import type { HostCertificate } from '../../api-types/certificates.ts'

/** Expiry times of this node's certificates in Unix milliseconds, keyed by setting or file. */
type CertificateExpiries = ReadonlyMap<string, number>

/** Registers the certificate expiry metric. It has no values on a node without TLS. */
export function registerCertificateMetrics(
  registry: Registry,
  expiries: () => CertificateExpiries,
): void {
  new Gauge({
    name: 'aether_certificate_expiry_timestamp_seconds',
    help: 'Expiry time of a certificate that this node uses, labelled by setting or file.',
    labelNames: ['certificate'],
    registers: [registry],
    collect() {
      this.reset()
      for (const [certificate, expiresMs] of expiries()) {
        this.set({ certificate }, expiresMs / 1_000)
      }
    },
  })
}

/** Registers the metrics of the routes' hosts. Every node reports all hosts. */
export function registerHostCertificateMetrics(
  registry: Registry,
  certificates: () => readonly HostCertificate[],
): void {
  new Gauge({
    name: 'aether_route_certificate_state',
    help: "1 for the state of a route host's certificate: valid, overdue, expired, missing or unmanaged.",
    labelNames: ['host', 'state'],
    registers: [registry],
    collect() {
      this.reset()
      for (const { host, state } of certificates()) this.set({ host, state }, 1)
    },
  })
}
