import type { Socket } from 'node:net'
import type { Caches } from '../../caches.ts'
import { TOO_LARGE_REQUEST } from '../commands/connection.ts'
import type { Reply } from '../protocol/reply.ts'
import type { ReaderLimits } from '../protocol/request-reader.ts'
import type { Client } from './client.ts'
import { ClientSocket } from './client-socket.tcp.ts'
import { ForwardingConnection, forwardingKey } from './forwarding-connection.tcp.ts'
import { confirmWrites, type Location, type Locations, type PeerAnswers } from './locations.ts'
import type { Service } from './service.ts'
import type { User } from './user.ts'
import { Wait } from './wait.tcp.ts'

export type ConnectionParts = {
  readonly service: Service
  readonly caches: Caches
  readonly limits: ReaderLimits
  /** Returns the user for a connection without a token, or undefined if the address needs one. */
  readonly anonymous: (address: string) => User | undefined
  readonly nowMs: () => number
}

/** One client's connection. Serves its requests in order, and batches replies into one write. */
export class ClientConnection {
  readonly #socket: ClientSocket
  readonly #parts: ConnectionParts
  readonly #reply: Reply
  readonly #client: Client
  /** Whether request processing is paused. */
  #isPaused = false
  /** Time since which the current request has found no primary for its cache. */
  #noPrimarySinceMs: number | undefined
  #forwarding: ForwardingConnection | undefined
  /** The cache for which the last request was forwarded. */
  #forwardedCache = ''
  /** The cache through which the client has subscribed on this process. */
  #subscribedCache: string | undefined
  #isSendScheduled = false
  /** Whether the current request must be served again when processing resumes. */
  #needsRetry = false
  /** Whether the buffered reply waits for replicas, and must not be sent yet. */
  #isUnconfirmed = false
  /** Set while the current request is blocked on its keys. */
  #wait: Wait | undefined

  constructor(socket: Socket, isPeer: boolean, parts: ConnectionParts) {
    this.#parts = parts
    this.#socket = new ClientSocket(socket, parts.limits, {
      ready: () => this.#onReady(),
      closed: () => {
        this.#wait?.end()
        parts.service.removeClient(this.#client)
        this.#forwarding?.close()
      },
    })
    this.#reply = this.#socket.reply
    this.#client = parts.service.addClient({
      address: `${socket.remoteAddress}:${socket.remotePort}`,
      localAddress: `${socket.localAddress}:${socket.localPort}`,
      isPeer,
      reply: this.#reply,
      user: isPeer ? undefined : parts.anonymous(socket.remoteAddress ?? ''),
      wake: () => this.#scheduleSend(),
      receivedBytes: () => socket.bytesRead,
    })
  }

  /** Memory used by the connection's requests, replies and queued transaction. */
  get bufferedBytes(): number {
    return (
      this.#socket.bufferedBytes + this.#client.queuedBytes + (this.#forwarding?.bufferedBytes ?? 0)
    )
  }

  end(): void {
    this.#socket.end()
  }

  /** Closes the connection immediately, and discards unsent replies. */
  destroy(): void {
    this.#parts.service.channels.delete(this.#client)
    this.#socket.destroy()
  }

  /**
   * Moves the client away from a process that is unreachable or has stopped being its cache's
   * primary. After a power loss or network partition, TCP connections stay open for minutes.
   * Subscribers must reconnect. Also disconnects a client whose token was revoked.
   */
  check(): void {
    if (this.#client.user?.isRevoked?.()) this.destroy()
    const { places } = this.#parts.service
    if (places === undefined) return
    const forwarding = this.#forwarding
    if (this.#wait !== undefined && places.placeOf(this.#client.cache.name) !== 'here') {
      this.#unpause()
    } else if (forwarding !== undefined) {
      const isStale = forwarding.hasOpenTimedOut || this.#hasPrimaryMoved(forwarding, places)
      if (isStale) forwarding.close()
    } else if (this.#client.isSubscribed && this.#subscribedCache !== undefined) {
      const isOnOtherNode = typeof places.placeOf(this.#subscribedCache) === 'object'
      if (isOnOtherNode) this.destroy()
    }
  }

  #hasPrimaryMoved(forwarding: ForwardingConnection, places: Locations): boolean {
    const place = places.placeOf(this.#forwardedCache)
    if (place === 'here') return true
    if (place === 'nowhere') return false
    return forwardingKey(place, this.#client) !== forwarding.key
  }

  #onReady(): void {
    const client = this.#client
    if (client.isLeaving || this.#socket.isClosed) return
    if (!this.#socket.isBehind) this.#forwarding?.resume()
    const { caches, nowMs } = this.#parts
    caches.advance(nowMs())
    if (!this.#isPaused) this.#processRequests()
    const isAnonymous = client.user === undefined && !client.isPeer
    if (isAnonymous && this.bufferedBytes > ANONYMOUS_BYTES_MAX) this.destroy()
  }

  /** Serves received requests until one must wait, or the client or the primary falls behind. */
  #processRequests(): void {
    const client = this.#client
    const socket = this.#socket
    while (!client.isLeaving && !this.#isPaused) {
      if (socket.isBehind || this.#forwarding?.isBehind) break
      const status = socket.next()
      if (status === 'more') break
      if (status === 'nonsense') {
        this.#reply.error(`ERR Protocol error: ${socket.reader.fault}`)
        client.isLeaving = true
        break
      }
      const request = status === 'request' ? socket.reader : TOO_LARGE_REQUEST
      client.args = request.args
      client.count = request.count
      this.#serve()
      if (socket.isFull) this.#send()
    }
    this.#send()
    if (client.isLeaving) socket.end()
    else socket.applyBackpressure()
  }

  #serve(): void {
    const { service } = this.#parts
    const { places } = service
    if (places !== undefined) {
      this.#serveInCluster(places)
      return
    }
    const isFinished = this.#execute(service)
    if (isFinished) this.#endWait()
  }

  /** Runs the current request in this process. Returns false if the request must wait. */
  #execute(service: Service): boolean {
    const client = this.#client
    client.isAwoken = this.#wait !== undefined
    service.serve(client)
    const { blockedOn, tokenCheck } = client
    if (tokenCheck !== undefined) {
      this.#pause()
      void tokenCheck.then(() => this.#unpause())
      return false
    }
    if (blockedOn === undefined) return true
    this.#pause()
    const giveUp = (error?: string) => {
      const start = this.#reply.size
      if (error === undefined) blockedOn.giveUp()
      else this.#reply.error(error)
      client.endReply(start)
      this.#endWait()
      this.#needsRetry = false
      this.#isPaused = false
      this.#processRequests()
    }
    this.#wait ??= new Wait(client, blockedOn, () => this.#retry(), giveUp)
    return false
  }

  /**
   * Retries a blocked request after one of its keys has changed. Returns false if it still blocks.
   */
  #retry(): boolean {
    const wait = this.#wait
    // A disconnected client must not pop an element that the next blocked client could get.
    if (!this.#socket.isOpen) return true
    this.#needsRetry = false
    this.#isPaused = false
    this.#serve()
    if (this.#wait === wait) return false
    this.#send()
    if (this.#isPaused) return true
    // Defer this client's next request, so that the other blocked clients are retried first.
    this.#isPaused = true
    setImmediate(() => {
      this.#isPaused = false
      if (!this.#socket.isClosed) this.#processRequests()
    })
    return true
  }

  #endWait(): void {
    this.#wait?.end()
    this.#wait = undefined
  }

  /** Serves a request in a cluster, locally or by forwarding it, and keeps the reply order. */
  #serveInCluster(places: Locations): void {
    const client = this.#client
    const { service } = this.#parts
    const forwarding = this.#forwarding
    const cache = forwarding?.isBound ? undefined : service.cacheFor(client)
    const place = cache === undefined ? 'here' : places.placeOf(cache)
    // A blocked request continues to wait on the node that has taken over its cache.
    if (place !== 'here') this.#endWait()
    if (forwarding?.isBound) {
      forwarding.send(client)
    } else if (place !== 'here' && this.#checkPrimaryTimeout()) {
      client.fail('TRYAGAIN no node can serve this cache at the moment')
    } else if (place === 'nowhere') {
      this.#pause()
      this.#unpauseSoon()
    } else if (place !== 'here') {
      this.#forwardedCache = cache ?? ''
      this.#forward(place, places)
    } else if (forwarding !== undefined && forwarding.pendingCount > 0) {
      // A local reply must not overtake the replies to forwarded requests.
      this.#pause()
    } else {
      this.#noPrimarySinceMs = undefined
      const request = cache === undefined ? service.peerRequestFor(client) : undefined
      if (request === undefined) this.#executeLocally(cache, places)
      else void this.#executeAfterPeers(places.askAll(...request))
    }
  }

  #executeLocally(cache: string | undefined, places: Locations): void {
    const client = this.#client
    const start = this.#reply.size
    const isFinished = this.#execute(this.#parts.service)
    if (!isFinished) return
    this.#endWait()
    if (client.isSubscribed) this.#subscribedCache = cache ?? this.#subscribedCache
    const confirmation = cache === undefined ? undefined : confirmWrites(client, places)
    if (confirmation !== undefined) this.#waitForReplicas(confirmation, start)
  }

  /** Runs the current request once the other processes have responded to its peer request. */
  async #executeAfterPeers(responses: Promise<PeerAnswers>): Promise<void> {
    this.#isPaused = true
    this.#client.peerAnswers = (await responses).texts
    this.#isPaused = false
    if (this.#socket.isClosed) return
    this.#execute(this.#parts.service)
    this.#client.peerAnswers = undefined
    this.#processRequests()
  }

  #forward(place: Exclude<Location, string>, { links }: Locations): void {
    const client = this.#client
    if (client.queue !== undefined || client.watched.length > 0) {
      // The client's transaction began here, but the cache has moved to another node. Disconnect
      // the client, since the transaction cannot follow.
      client.isLeaving = true
      return
    }
    if (client.hops >= HOPS_MAX) {
      client.fail('TRYAGAIN the cache is being moved to another node')
      return
    }
    const current = this.#forwarding
    if (current && (current.isDraining || current.key !== forwardingKey(place, client))) {
      if (current.pendingCount > 0) {
        this.#pause()
        return
      }
      current.close()
      this.#forwarding = undefined
    }
    if (this.#forwarding === undefined) {
      const forwarding: ForwardingConnection = new ForwardingConnection({
        place,
        links,
        client,
        onData: (bytes) => {
          this.#socket.write(bytes)
          this.#send()
          if (this.#socket.isBehind) forwarding.pause()
          this.#socket.applyBackpressure()
        },
        onDrain: () => this.#onReady(),
        onOpen: () => this.#unpause(),
        onAllReplied: () => this.#unpause(),
        onLost: (pendingCount, isAtBoundary) => {
          if (this.#forwarding === forwarding) this.#onForwardingLost(pendingCount, isAtBoundary)
        },
      })
      this.#forwarding = forwarding
    }
    if (!this.#forwarding.isOpen) {
      this.#pause()
      return
    }
    this.#noPrimarySinceMs = undefined
    // Send earlier local replies first, to keep the reply order.
    this.#send()
    this.#forwarding.send(client)
  }

  /** Handles a lost forwarding connection. The outcome of its pending requests is unknown. */
  #onForwardingLost(pendingCount: number, isAtBoundary: boolean): void {
    const { isBound, isOpen, repeatable } = this.#forwarding ?? {}
    this.#forwarding = undefined
    if (!isOpen) {
      // Nothing was sent yet, and the cache may have a new primary soon.
      this.#unpauseSoon()
      return
    }
    if (isBound || !isAtBoundary) {
      this.destroy()
      return
    }
    if (pendingCount === 1 && repeatable !== undefined && !this.#isPaused) {
      // The request is safe to repeat, so retry it on the cache's current primary.
      this.#client.args = repeatable
      this.#client.count = repeatable.length
      this.#pause()
      this.#unpauseSoon()
      return
    }
    for (let remaining = pendingCount; remaining > 0; remaining--) {
      this.#reply.error(
        'UNKNOWN the connection to the node that serves this cache was lost: the command may or may not have run',
      )
    }
    this.#send()
    this.#unpause()
    this.#onReady()
  }

  /** Reports whether the request has waited too long for a primary. If so, resets the timeout. */
  #checkPrimaryTimeout(): boolean {
    if (this.#noPrimarySinceMs === undefined) return false
    const hasTimedOut = performance.now() - this.#noPrimarySinceMs > PRIMARY_WAIT_MS
    if (hasTimedOut) this.#noPrimarySinceMs = undefined
    return hasTimedOut
  }

  #unpauseSoon(): void {
    this.#noPrimarySinceMs ??= performance.now()
    setTimeout(() => this.#unpause(), POLL_INTERVAL_MS)
  }

  /** Holds back the reply until enough replicas have confirmed the write. */
  #waitForReplicas(confirmation: Promise<boolean>, start: number): void {
    const end = this.#reply.size
    this.#isPaused = true
    this.#isUnconfirmed = true
    void confirmation.then((isConfirmed) => {
      this.#isUnconfirmed = false
      if (!isConfirmed && end > start) {
        this.#reply.remove(start, end)
        // The failed write may belong to another database than the selected one. Its quorum is at
        // least 2, since a quorum of 1 cannot fail.
        const nodes = Math.max(2, this.#client.cache.settings.writeQuorum ?? 1)
        this.#reply.error(`UNKNOWN the write may be lost: fewer than ${nodes} nodes have it`)
      }
      this.#isPaused = false
      if (!this.#socket.isClosed) this.#processRequests()
    })
  }

  /** Pauses the current request, and all later requests, until `#unpause`. */
  #pause(): void {
    this.#isPaused = true
    this.#needsRetry = true
  }

  #unpause(): void {
    if (!this.#needsRetry || this.#socket.isClosed) return
    this.#needsRetry = false
    this.#isPaused = false
    this.#serve()
    this.#processRequests()
  }

  /** Schedules a write of pub/sub messages, so that one turn's messages are sent together. */
  #scheduleSend(): void {
    if (this.bufferedBytes > SUBSCRIBER_BYTES_MAX) this.destroy()
    if (this.#isSendScheduled) return
    this.#isSendScheduled = true
    setImmediate(() => {
      this.#isSendScheduled = false
      this.#send()
    })
  }

  #send(): void {
    // Do not interleave a message with a partly forwarded reply.
    const isMidReply = this.#forwarding !== undefined && !this.#forwarding.isBetween
    if (!this.#isUnconfirmed && !isMidReply) this.#socket.flush()
  }
}

/** Limit on a subscriber's unread messages, as in Redis. Publishers never wait for a subscriber. */
const SUBSCRIBER_BYTES_MAX = 32 * 1_024 ** 2

/** Memory limit before authentication, for which a client needs only a few hundred bytes. */
const ANONYMOUS_BYTES_MAX = 256 * 1_024

/** Forwarding limit. While the placement changes, two processes may forward to each other. */
const HOPS_MAX = 3
/** How long a request waits for a primary. It is longer than a failover takes. */
const PRIMARY_WAIT_MS = 8_000
const POLL_INTERVAL_MS = 10
