import { createServer, type Server, type ServerOptions } from 'node:https'
import { createSecureContext, type TLSSocket } from 'node:tls'
import type { ControlEntry } from '../../base/port.ts'
import type { HostRecord, IssuedCertificate } from './records.ts'

const ACME_PROTOCOL = 'acme-tls/1'

/** Creates a server that takes its certificate and its challenge from a host's current record. */
export function createTlsServer(
  options: ServerOptions,
  readRecord: () => ControlEntry | undefined,
): Server {
  let revision: ControlEntry['revision'] | undefined
  let record: HostRecord | undefined
  let servedChain: string | undefined
  const challenge = () => record?.progress?.order?.challenge?.certificate
  const server = createServer({
    ...options,
    ALPNCallback(this: TLSSocket, { protocols }) {
      const response = protocols.includes(ACME_PROTOCOL) ? challenge() : undefined
      if (response === undefined) return protocols.find((it) => it === 'http/1.1')
      this.setKeyCert(createSecureContext(pairOf(response)))
      return ACME_PROTOCOL
    },
  })
  server.prependListener('connection', () => {
    const entry = readRecord()
    if (entry?.revision === revision) return
    revision = entry?.revision
    record = entry && (JSON.parse(entry.value) as HostRecord)
    // TLS 1.2 chooses its cipher before the protocol, and needs some certificate for that.
    const served = record?.certificate ?? challenge()
    if (served?.chain === servedChain) return
    servedChain = served?.chain
    server.setSecureContext(served ? pairOf(served) : {})
  })
  server.on('secureConnection', (socket) => {
    if (socket.alpnProtocol === ACME_PROTOCOL) socket.destroySoon()
  })
  return server
}

function pairOf({ chain, key }: Pick<IssuedCertificate, 'chain' | 'key'>) {
  return { cert: chain, key }
}
