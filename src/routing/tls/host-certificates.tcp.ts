import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { Certificate } from '../../slice/service/index.ts'

/** The TLS contexts of a host. Node presents only one certificate, so the router must choose it. */
type HostContexts = { readonly ecdsa: SecureContext | undefined; readonly other: SecureContext }

/** Selects the TLS certificate for a host name. */
export class HostCertificates {
  readonly #contextsByHost = new Map<string, HostContexts>()
  /**
   * Default certificates, for clients that send no host name or an unknown one. They are the
   * certificates of the first configured host, one per key type.
   */
  readonly first: { readonly cert: string[]; readonly key: string[] } | undefined

  constructor(certificates: readonly Certificate[]) {
    const contexts = new Map<Certificate, SecureContext>()
    const getOrCreateContext = (certificate: Certificate) => {
      const { chain: cert, key } = certificate
      const context = contexts.get(certificate) ?? createSecureContext({ cert, key })
      contexts.set(certificate, context)
      return context
    }
    for (const [name, best] of bestByName(certificates)) {
      const ecdsa = best.find(isEcdsa)
      const other = best.find((certificate) => certificate !== ecdsa) ?? ecdsa
      if (other === undefined) continue
      this.#contextsByHost.set(name, {
        ecdsa: ecdsa && getOrCreateContext(ecdsa),
        other: getOrCreateContext(other),
      })
    }
    const [first] = certificates
    if (first === undefined) return
    const defaults = bestByName(certificates).get(first.names[0] ?? '') ?? [first]
    this.first = { cert: defaults.map(({ chain }) => chain), key: defaults.map(({ key }) => key) }
  }

  has(host: string): boolean {
    return this.#contextsFor(host) !== undefined
  }

  /**
   * Returns the TLS context for a handshake in progress. Prefers ECDSA if the client supports it.
   */
  find(host: string, socket: TLSSocket): SecureContext | undefined {
    const hostContexts = this.#contextsFor(host)
    const supportsEcdsa = socket.getSharedSigalgs().some((name) => name.startsWith('ECDSA'))
    if (supportsEcdsa && hostContexts?.ecdsa !== undefined) return hostContexts.ecdsa
    return hostContexts?.other
  }

  /** Looks up the exact name, then its wildcard. A wildcard matches one DNS label. */
  #contextsFor(host: string): HostContexts | undefined {
    const name = host.toLowerCase()
    return (
      this.#contextsByHost.get(name) ?? this.#contextsByHost.get(name.replace(/^[\w-]+\./, '*.'))
    )
  }
}

/**
 * Returns, for each host and key type, the certificate that expires last. The longer chain breaks
 * ties, because certbot writes each certificate to two files, of which only one has the chain.
 */
function bestByName(certificates: readonly Certificate[]): ReadonlyMap<string, Certificate[]> {
  const byName = new Map<string, Certificate[]>()
  const sorted = [...certificates].sort(
    (a, b) => b.untilMs - a.untilMs || b.chain.length - a.chain.length,
  )
  for (const certificate of sorted) {
    for (const name of certificate.names) {
      const chosen = byName.get(name) ?? []
      const hasKeyType = chosen.some(({ kind }) => kind === certificate.kind)
      if (!hasKeyType) byName.set(name, [...chosen, certificate])
    }
  }
  return byName
}

function isEcdsa({ kind }: Certificate): boolean {
  return kind === 'ec'
}
