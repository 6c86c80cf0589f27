import { createServer, type Server, type ServerOptions } from 'node:https'
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { ControlEntry } from '../../base/port.ts'
import type { HostRecord, IssuedCertificate } from './records.ts'

const ACME_PROTOCOL = 'acme-tls/1'

type Hosts = {
  /** The host whose certificate a client gets if it names none, or one that has none. */
  readonly defaultHost: string
  readonly readRecord: (host: string) => ControlEntry | undefined
  /** Called when a client asks for a host that has been ordered, but has no valid certificate. */
  readonly onMissing: (host: string) => void
}

type Served = {
  readonly revision: ControlEntry['revision']
  readonly untilMs: number
  readonly challenge: SecureContext | undefined
  readonly pair: Pair | undefined
  readonly context: SecureContext | undefined
}

type Pair = { readonly cert: string; readonly key: string }

/** Creates a server that takes each host's certificate and challenge from its current record. */
export function createTlsServer(options: ServerOptions, hosts: Hosts): Server {
  const servedByHost = new Map<string, Served>()
  const servedFor = (host: string) => {
    const entry = hosts.readRecord(host)
    if (entry === undefined) servedByHost.delete(host)
    else if (entry.revision !== servedByHost.get(host)?.revision)
      servedByHost.set(host, servedOf(entry))
    return servedByHost.get(host)
  }
  /** TLS 1.3 chooses the protocol before the certificate, which must not replace the challenge. */
  const validations = new WeakSet<TLSSocket>()
  const server = createServer({
    ...options,
    ALPNCallback(this: TLSSocket, { servername, protocols }) {
      const isValidation = Boolean(servername) && protocols.includes(ACME_PROTOCOL)
      const challenge = isValidation ? servedFor(servername.toLowerCase())?.challenge : undefined
      if (challenge === undefined) return protocols.find((it) => it === 'http/1.1')
      validations.add(this)
      this.setKeyCert(challenge)
      return ACME_PROTOCOL
    },
    SNICallback(this: TLSSocket, servername, use) {
      const host = servername.toLowerCase()
      const served = validations.has(this) ? undefined : servedFor(host)
      if (served !== undefined && served.untilMs <= Date.now()) hosts.onMissing(host)
      use(null, served?.context)
    },
  })
  let defaultPair: Pair | undefined
  server.prependListener('connection', () => {
    const pair = servedFor(hosts.defaultHost)?.pair
    if (pair?.cert === defaultPair?.cert) return
    defaultPair = pair
    server.setSecureContext(pair ?? {})
  })
  server.on('secureConnection', (socket) => {
    if (socket.alpnProtocol === ACME_PROTOCOL) socket.destroySoon()
  })
  return server
}

function servedOf({ revision, value }: ControlEntry): Served {
  const { certificate, progress } = JSON.parse(value) as HostRecord
  const challenge = pairOf(progress?.order?.challenge?.certificate)
  // TLS 1.2 chooses its cipher before the protocol, and needs some certificate for that.
  const pair = pairOf(certificate) ?? challenge
  return {
    revision,
    untilMs: certificate?.untilMs ?? 0,
    challenge: challenge && createSecureContext(challenge),
    pair,
    context: pair && createSecureContext(pair),
  }
}

function pairOf(certificate?: Pick<IssuedCertificate, 'chain' | 'key'>): Pair | undefined {
  return certificate && { cert: certificate.chain, key: certificate.key }
}
