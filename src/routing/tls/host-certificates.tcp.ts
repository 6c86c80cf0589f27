import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { Certificate } from '../../slice/service/index.ts'

/** The certificates of a host: Node presents only one, so it has to be chosen. */
type Choice = { readonly ecdsa: SecureContext | undefined; readonly other: SecureContext }

/** Finds the certificate for a host. */
export class HostCertificates {
  readonly #choices = new Map<string, Choice>()
  /**
   * For clients that name no host, or one that has none: of the first certificate's hosts, one of
   * each kind.
   */
  readonly first: { readonly cert: string[]; readonly key: string[] } | undefined

  constructor(certificates: readonly Certificate[]) {
    const contexts = new Map<Certificate, SecureContext>()
    const contextOf = (certificate: Certificate) => {
      const { chain: cert, key } = certificate
      const context = contexts.get(certificate) ?? createSecureContext({ cert, key })
      contexts.set(certificate, context)
      return context
    }
    for (const [name, best] of bestByName(certificates)) {
      const ecdsa = best.find(isEcdsa)
      const other = best.find((each) => each !== ecdsa) ?? ecdsa
      if (other === undefined) continue
      this.#choices.set(name, { ecdsa: ecdsa && contextOf(ecdsa), other: contextOf(other) })
    }
    const [first] = certificates
    if (first === undefined) return
    const alike = bestByName(certificates).get(first.names[0] ?? '') ?? [first]
    this.first = { cert: alike.map(({ chain }) => chain), key: alike.map(({ key }) => key) }
  }

  has(host: string): boolean {
    return this.#choiceFor(host) !== undefined
  }

  /** For a client whose handshake has begun on this socket. */
  find(host: string, socket: TLSSocket): SecureContext | undefined {
    const choice = this.#choiceFor(host)
    const knowsEcdsa = socket.getSharedSigalgs().some((name) => name.startsWith('ECDSA'))
    return knowsEcdsa ? (choice?.ecdsa ?? choice?.other) : choice?.other
  }

  /** A wildcard stands for one part of the name. */
  #choiceFor(host: string): Choice | undefined {
    const name = host.toLowerCase()
    return this.#choices.get(name) ?? this.#choices.get(name.replace(/^[\w-]+\./, '*.'))
  }
}

/**
 * By host, of each kind of key the certificate that is valid for the longest time. certbot writes
 * each into two files, of which only one has the chain.
 */
function bestByName(certificates: readonly Certificate[]): ReadonlyMap<string, Certificate[]> {
  const byName = new Map<string, Certificate[]>()
  const inOrder = [...certificates].sort(
    (a, b) => b.untilMs - a.untilMs || b.chain.length - a.chain.length,
  )
  for (const each of inOrder) {
    for (const name of each.names) {
      const known = byName.get(name) ?? []
      if (known.every(({ kind }) => kind !== each.kind)) byName.set(name, [...known, each])
    }
  }
  return byName
}

function isEcdsa({ kind }: Certificate): boolean {
  return kind === 'ec'
}
