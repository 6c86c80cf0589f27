import { Gauge, type Registry } from 'prom-client'

/** When the certificates that this node uses end, in Unix milliseconds by their setting or file. */
type CertificateExpiries = ReadonlyMap<string, number>

/** The metric of certificates; it has no values on a node without TLS. */
export function showCertificates(registry: Registry, expiries: () => CertificateExpiries): void {
  new Gauge({
    name: 'aether_certificate_expiry_timestamp_seconds',
    help: 'Expiry time of a certificate that this node uses, labelled by setting or file.',
    labelNames: ['certificate'],
    registers: [registry],
    collect() {
      this.reset()
      for (const [certificate, untilMs] of expiries()) this.set({ certificate }, untilMs / 1_000)
    },
  })
}
