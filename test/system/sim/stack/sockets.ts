/** TCP between virtual processes, as far as the transport uses it. */
import { EventEmitter } from 'node:events'
import type { Address } from '../../../../src/cluster/wire/index.ts'
import { TLS_FIRST_BYTE } from '../../../../src/cluster/wire/tls-offer.ts'
import { failure } from '../../../support/twin/disk.ts'
import type { Random } from '../random.ts'
import { MILLISECOND } from '../world.ts'
import type { VirtualProcess } from './process.ts'
import { piecesOf, SEND_BUFFER_BYTES, type SlowLink } from './slow-link.ts'

export class VirtualNetwork {
  /** Addresses from and to which nothing gets through. What was sent waits, as TCP repeats it. */
  readonly isolated = new Set<string>()
  /** Two addresses between which nothing gets through. */
  cut: readonly string[] = []
  /**
   * Drops what `from` sends on the connections that it dials to `to`: everything, or only large
   * packets and what follows them. Connections in the other direction work.
   */
  firewall: { from: string; to: string; drops: 'all' | 'large' } | undefined
  /** Of 1: how many packets arrive with a flipped bit. */
  corruption = 0
  deliveredBytes = 0
  slowLink: SlowLink | undefined
  readonly #random: Random
  readonly #servers = new Map<string, VirtualServer>()
  readonly #sockets = new Set<VirtualSocket>()
  readonly #bytesPerUs: number
  #ports = 30_000

  constructor(random: Random) {
    this.#random = random
    this.#bytesPerUs = random.skewed(3, 100)
  }

  createServer(process: VirtualProcess): VirtualServer {
    const server = new VirtualServer(process)
    this.#servers.set(process.host.address, server)
    return server
  }

  dial(process: VirtualProcess, { host, port }: Address): VirtualSocket {
    const socket = this.#open(process, { host, port })
    socket.connecting = true
    socket.isDialed = true
    const attempt = () => {
      if (socket.isDestroyed) return
      const server = this.#servers.get(host)
      const from = process.host.address
      if (!this.reaches(from, host) || this.drops(from, host, 0)) process.after(REPEAT_US, attempt)
      else if (server?.isListening) this.#accept(server, socket)
      else socket.emit('error', failure('ECONNREFUSED', host))
    }
    process.after(this.latencyUs(), attempt)
    return socket
  }

  /** The process has ended: its machine closes its sockets. */
  closeAll(process: VirtualProcess): void {
    for (const socket of this.#sockets) {
      if (socket.process === process) socket.destroy()
      if (socket.isDestroyed) this.#sockets.delete(socket)
    }
  }

  reaches(from: string, to: string): boolean {
    if (this.cut.includes(from) && this.cut.includes(to)) return false
    return !this.isolated.has(from) && !this.isolated.has(to)
  }

  /** Whether the firewall drops a packet of a connection that `from` has dialed. */
  drops(from: string, to: string, sizeBytes: number): boolean {
    if (this.firewall?.from !== from || this.firewall.to !== to) return false
    return this.firewall.drops === 'all' || sizeBytes > MTU_BYTES
  }

  latencyUs(sizeBytes = 0): number {
    return this.#random.skewed(100, 2 * MILLISECOND) + sizeBytes / this.#bytesPerUs
  }

  /** Perhaps flips a bit of the packet, and says whether it has. */
  damages(packet: Buffer): boolean {
    const isDamaged = this.corruption > 0 && this.#random.chance(this.corruption)
    if (isDamaged) flipBit(packet, this.#random)
    return isDamaged
  }

  #accept(server: VirtualServer, dialed: VirtualSocket): void {
    const remote = { host: dialed.process.host.address, port: this.#ports++ }
    const accepted = this.#open(server.process, remote)
    server.process.after(0, () => {
      server.emit('connection', accepted)
      dialed.join(accepted)
      accepted.join(dialed)
    })
  }

  #open(process: VirtualProcess, remote: Address): VirtualSocket {
    const socket = new VirtualSocket(this, process, remote)
    this.#sockets.add(socket)
    return socket
  }
}

export function flipBit(bytes: Uint8Array, random: Random): void {
  bytes[random.int(0, bytes.length - 1)]! ^= 1 << random.int(0, 7)
}

/**
 * TLS draws randomness that no seed decides. Here its handshake is one packet. It encrypts nothing,
 * and ends the connection at a damaged packet.
 */
export function startVirtualTls({ socket }: { socket: VirtualSocket }): VirtualSocket {
  socket.write(Uint8Array.of(TLS_FIRST_BYTE))
  socket.hasTls = true
  return socket
}

export function virtualTlsServer(): EventEmitter {
  const server = new EventEmitter()
  return server.on('connection', (socket) => {
    socket.hasTls = true
    server.emit('secureConnection', socket)
  })
}

const BAD_RECORD = failure('ERR_SSL_DECRYPTION_FAILED_OR_BAD_RECORD_MAC', 'TLS')

const MTU_BYTES = 1_500

/** TCP repeats what was not acknowledged. */
const REPEAT_US = 200 * MILLISECOND

class VirtualServer extends EventEmitter {
  readonly process: VirtualProcess
  #address: Address | undefined

  constructor(process: VirtualProcess) {
    super()
    this.process = process
  }

  get isListening(): boolean {
    return this.#address !== undefined && !this.process.hasEnded
  }

  listen(address: Address, listening: () => void): void {
    this.#address = address
    this.process.soon(listening)
  }

  address(): Address | undefined {
    return this.#address
  }

  close(closed: () => void): void {
    this.#address = undefined
    this.process.soon(closed)
  }
}

class VirtualSocket extends EventEmitter {
  readonly process: VirtualProcess
  readonly remoteAddress: string
  readonly remotePort: number
  writableNeedDrain = false
  connecting = false
  isDialed = false
  hasTls = false
  isDestroyed = false
  readonly #network: VirtualNetwork
  #peer: VirtualSocket | undefined
  /** What was written and has not arrived, the end last. */
  #packets: (Buffer | 'end')[] = []
  #corked: Uint8Array[] | undefined
  #isSending = false

  constructor(network: VirtualNetwork, process: VirtualProcess, remote: Address) {
    super()
    this.#network = network
    this.process = process
    this.remoteAddress = remote.host
    this.remotePort = remote.port
  }

  join(peer: VirtualSocket): void {
    this.#peer = peer
    this.connecting = false
    this.#sendNext()
  }

  setNoDelay(): void {}

  pause(): this {
    return this
  }

  resume(): this {
    return this
  }

  /** Only the first packet of TLS is put back, which `virtualTlsServer` does not need. */
  unshift(): void {}

  exportKeyingMaterial(length: number): Buffer {
    return Buffer.alloc(length)
  }

  cork(): void {
    this.#corked = []
  }

  write(bytes: Uint8Array): boolean {
    if (this.#corked === undefined) this.#send(Buffer.from(bytes))
    else this.#corked.push(bytes)
    return true
  }

  uncork(): void {
    this.#send(Buffer.concat(this.#corked ?? []))
    this.#corked = undefined
  }

  end(): void {
    this.#send('end')
  }

  destroy(): void {
    if (this.isDestroyed) return
    this.isDestroyed = true
    this.#send('end')
    this.process.soon(() => this.emit('close'))
  }

  #send(packet: Buffer | 'end'): void {
    if (packet === 'end' || !this.#slowLink) this.#packets.push(packet)
    else this.#packets.push(...piecesOf(packet))
    if (this.#slowLink && this.#waitingBytes > SEND_BUFFER_BYTES) this.writableNeedDrain = true
    this.#sendNext()
  }

  get #slowLink(): SlowLink | undefined {
    const link = this.#network.slowLink
    const ends = [this.process.host.address, this.remoteAddress]
    return link && ends.includes(link.address) ? link : undefined
  }

  get #waitingBytes(): number {
    return this.#packets.reduce((sum, { length }) => sum + length, 0)
  }

  /** All that waits travels together, except over a slow link. */
  #sendNext(pauseUs = 0): void {
    const peer = this.#peer
    const count = this.#packets.length
    if (peer === undefined || this.#isSending || count === 0) return
    this.#isSending = true
    const slowUs = this.#slowLink?.carry(this.remoteAddress, this.#packets[0]!.length)
    const delayUs = pauseUs + (slowUs ?? this.#network.latencyUs(this.#waitingBytes))
    peer.process.after(delayUs, () => this.#deliver(peer, slowUs === undefined ? count : 1))
  }

  get #isReached(): boolean {
    const ends = [this.process.host.address, this.remoteAddress] as const
    const isDropped = ({ length }: { length: number }) => this.#network.drops(...ends, length)
    return this.#network.reaches(...ends) && !(this.isDialed && this.#packets.some(isDropped))
  }

  #deliver(peer: VirtualSocket, count: number): void {
    const isReached = this.#isReached
    // A relay has no TLS with the far end, but the near end would notice the damage.
    const hasTls = peer.hasTls || this.hasTls
    // The kernel has gone on receiving while the process was waiting for a slow CPU.
    const arrived = peer.process.host.cpu ? this.#packets.length : count
    for (const packet of this.#packets.splice(0, isReached ? arrived : 0)) {
      if (peer.isDestroyed) break
      this.#network.deliveredBytes += packet.length
      for (const { host } of [this.process, peer.process]) host.cpu?.chargeBytes(packet.length)
      if (packet === 'end') peer.emit('end')
      else if (this.#network.damages(packet) && hasTls) peer.emit('error', BAD_RECORD)
      else peer.emit('data', packet)
    }
    this.#isSending = false
    if (this.writableNeedDrain && this.#waitingBytes <= SEND_BUFFER_BYTES) {
      this.writableNeedDrain = false
      this.process.soon(() => this.emit('drain'))
    }
    if (!peer.isDestroyed) this.#sendNext(isReached ? 0 : REPEAT_US)
  }
}
