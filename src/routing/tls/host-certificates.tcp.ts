import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { Certificate } from '../../slice/service/index.ts'

/** The certificates of a host. Node presents only one, so the router must choose it. */
type Choices = { readonly ecdsa: Certificate | undefined; readonly other: Certificate }

/** Selects the TLS certificate for a host name. */
export class HostCertificates {
  readonly #choicesByHost = new Map<string, Choices>()
  /** Created on first use, so that one renewal among hundreds of hosts does not stall requests. */
  readonly #contexts = new Map<Certificate, SecureContext>()
  /**
   * Default certificates, for clients that send no host name or an unknown one. They are the
   * certificates of the first configured host, one per key type.
   */
  readonly first: { readonly cert: string[]; readonly key: string[] } | undefined

  constructor(certificates: readonly Certificate[]) {
    for (const [name, best] of bestByName(certificates)) {
      const ecdsa = best.find(isEcdsa)
      const other = best.find((certificate) => certificate !== ecdsa) ?? ecdsa
      if (other !== undefined) this.#choicesByHost.set(name, { ecdsa, other })
    }
    const [first] = certificates
    if (first === undefined) return
    const defaults = bestByName(certificates).get(first.names[0] ?? '') ?? [first]
    this.first = { cert: defaults.map(({ chain }) => chain), key: defaults.map(({ key }) => key) }
  }

  has(host: string): boolean {
    return this.#choicesFor(host) !== undefined
  }

  /**
   * Returns the TLS context for a handshake in progress. Prefers ECDSA if the client supports it.
   */
  find(host: string, socket: TLSSocket): SecureContext | undefined {
    const choices = this.#choicesFor(host)
    if (choices === undefined) return undefined
    const supportsEcdsa = socket.getSharedSigalgs().some((name) => name.startsWith('ECDSA'))
    const certificate = (supportsEcdsa ? choices.ecdsa : undefined) ?? choices.other
    const { chain: cert, key } = certificate
    const context = this.#contexts.get(certificate) ?? createSecureContext({ cert, key })
    this.#contexts.set(certificate, context)
    return context
  }

  /** Looks up the exact name, then its wildcard. A wildcard matches one DNS label. */
  #choicesFor(host: string): Choices | undefined {
    const name = host.toLowerCase()
    return this.#choicesByHost.get(name) ?? this.#choicesByHost.get(name.replace(/^[\w-]+\./, '*.'))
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
