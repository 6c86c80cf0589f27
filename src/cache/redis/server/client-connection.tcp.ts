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
  /**
   * The user of a connection from this address that shows no token; undefined when it needs one.
   */
  readonly anonymous: (address: string) => User | undefined
  readonly nowMs: () => number
}

/** One client: answers all requests that came together with one write, in their order. */
export class ClientConnection {
  readonly #socket: ClientSocket
  readonly #parts: ConnectionParts
  readonly #reply: Reply
  readonly #client: Client
  /** The current request has to wait. */
  #isHeld = false
  /** Since when its cache is led by nobody. */
  #orphanedMs: number | undefined
  #forwarding: ForwardingConnection | undefined
  /** The last cache that it was made for. */
  #passedFor = ''
  /** The cache whose messages this process has for the client. */
  #heardFrom: string | undefined
  #isAwake = false
  /** The current request is still to be answered. */
  #isWaiting = false
  /** What was written is no reply yet. */
  #isUnconfirmed = false
  /** The current request waits for one of its keys. */
  #wait: Wait | undefined

  constructor(socket: Socket, isPeer: boolean, parts: ConnectionParts) {
    this.#parts = parts
    this.#socket = new ClientSocket(socket, parts.limits, {
      ready: () => this.#resume(),
      closed: () => {
        this.#wait?.end()
        parts.service.leave(this.#client)
        this.#forwarding?.close()
      },
    })
    this.#reply = this.#socket.reply
    this.#client = parts.service.welcome({
      address: `${socket.remoteAddress}:${socket.remotePort}`,
      localAddress: `${socket.localAddress}:${socket.localPort}`,
      isPeer,
      reply: this.#reply,
      user: isPeer ? undefined : parts.anonymous(socket.remoteAddress ?? ''),
      wake: () => this.#wake(),
    })
  }

  /** The memory that its requests, replies and transaction take. */
  get heldBytes(): number {
    return this.#socket.heldBytes + this.#client.queuedBytes + (this.#forwarding?.heldBytes ?? 0)
  }

  end(): void {
    this.#socket.end()
  }

  /** Closes at once, without what it has yet to get. */
  cut(): void {
    this.#parts.service.channels.delete(this.#client)
    this.#socket.cut()
  }

  /**
   * Leaves a process that does not lead the client's cache any more, or is not reached: when a
   * machine has lost its power or is cut off, its connections stay as they are for minutes. Who
   * listens for messages has to connect again.
   */
  check(): void {
    if (this.#client.user?.isRevoked?.()) this.cut()
    const { places } = this.#parts.service
    if (places === undefined) return
    const isElsewhere = (cache: string, key?: string) => {
      const place = places.placeOf(cache)
      return typeof place === 'object'
        ? forwardingKey(place, this.#client) !== key
        : place === 'here'
    }
    const forwarding = this.#forwarding
    if (this.#wait !== undefined && places.placeOf(this.#client.cache.name) !== 'here') {
      this.#goOn()
    } else if (forwarding !== undefined) {
      if (forwarding.isLate || isElsewhere(this.#passedFor, forwarding.key)) forwarding.close()
    } else if (this.#client.isSubscribed && this.#heardFrom !== undefined) {
      if (typeof places.placeOf(this.#heardFrom) === 'object') this.cut()
    }
  }

  #resume(): void {
    const client = this.#client
    if (client.isLeaving || this.#socket.isClosed) return
    if (!this.#socket.isBehind) this.#forwarding?.resume()
    const { caches, nowMs } = this.#parts
    caches.advance(nowMs())
    if (!this.#isHeld) this.#work()
    const isAnonymous = client.user === undefined && !client.isPeer
    if (isAnonymous && this.heldBytes > ANONYMOUS_BYTES_MAX) this.cut()
  }

  /**
   * Answers what has come, until a request has to wait, or the client or the next process does not
   * keep up.
   */
  #work(): void {
    const client = this.#client
    const socket = this.#socket
    while (!client.isLeaving && !this.#isHeld && !socket.isBehind && !this.#forwarding?.isBehind) {
      const reading = socket.next()
      if (reading === 'more') break
      if (reading === 'nonsense') {
        this.#reply.error(`ERR Protocol error: ${socket.reader.fault}`)
        client.isLeaving = true
        break
      }
      const request = reading === 'request' ? socket.reader : TOO_LARGE_REQUEST
      client.args = request.args
      client.count = request.count
      this.#serve()
      if (socket.isFull) this.#send()
    }
    this.#send()
    if (client.isLeaving) socket.end()
    else socket.pace()
  }

  #serve(): void {
    const { service } = this.#parts
    const { places } = service
    if (places !== undefined) this.#serveAmong(places)
    else if (this.#answer(service)) this.#endWait()
  }

  /** False when the request has to wait. */
  #answer(service: Service): boolean {
    const client = this.#client
    client.isAwoken = this.#wait !== undefined
    service.serve(client)
    const { blockedOn, tokenCheck } = client
    if (tokenCheck !== undefined) {
      this.#hold()
      void tokenCheck.then(() => this.#goOn())
      return false
    }
    if (blockedOn === undefined) return true
    this.#hold()
    const giveUp = (error?: string) => {
      const start = this.#reply.size
      if (error === undefined) blockedOn.giveUp()
      else this.#reply.error(error)
      client.endReply(start)
      this.#endWait()
      this.#isWaiting = false
      this.#isHeld = false
      this.#work()
    }
    this.#wait ??= new Wait(client, blockedOn, () => this.#retry(), giveUp)
    return false
  }

  /**
   * Serves a request once more, since a key that it waits for has changed. False when it goes on
   * waiting.
   */
  #retry(): boolean {
    const wait = this.#wait
    // A disconnected client must not pop an element that the next one could get.
    if (!this.#socket.isOpen) return true
    this.#isWaiting = false
    this.#isHeld = false
    this.#serve()
    if (this.#wait === wait) return false
    this.#send()
    if (this.#isHeld) return true
    // Other blocked clients come before this client's next request.
    this.#isHeld = true
    setImmediate(() => {
      this.#isHeld = false
      if (!this.#socket.isClosed) this.#work()
    })
    return true
  }

  #endWait(): void {
    this.#wait?.end()
    this.#wait = undefined
  }

  /** Answers a request here or where its cache is, after all before it. */
  #serveAmong(places: Locations): void {
    const client = this.#client
    const { service } = this.#parts
    const forwarding = this.#forwarding
    const cache = forwarding?.isBound ? undefined : service.cacheFor(client)
    const place = cache === undefined ? 'here' : places.placeOf(cache)
    // The request goes on waiting on the node that has its keys now.
    if (place !== 'here') this.#endWait()
    if (forwarding?.isBound) {
      forwarding.send(client)
    } else if (place !== 'here' && this.#hasGivenUp()) {
      client.fail('TRYAGAIN no node can serve this cache at the moment')
    } else if (place === 'nowhere') {
      this.#hold()
      this.#goOnSoon()
    } else if (place !== 'here') {
      this.#passedFor = cache ?? ''
      this.#pass(place, places)
    } else if (forwarding !== undefined && forwarding.waiting > 0) {
      this.#hold()
    } else {
      this.#orphanedMs = undefined
      const request = cache === undefined ? service.peerRequestFor(client) : undefined
      if (request === undefined) this.#answerHere(cache, places)
      else void this.#answerWith(places.askAll(...request))
    }
  }

  #answerHere(cache: string | undefined, places: Locations): void {
    const client = this.#client
    const start = this.#reply.size
    if (!this.#answer(this.#parts.service)) return
    this.#endWait()
    if (client.isSubscribed) this.#heardFrom = cache ?? this.#heardFrom
    const confirmed = cache === undefined ? undefined : confirmWrites(client, places)
    if (confirmed !== undefined) this.#waitForCopies(confirmed, start)
  }

  /** Answers the current request when the other processes have said what they know. */
  async #answerWith(answers: Promise<PeerAnswers>): Promise<void> {
    this.#isHeld = true
    this.#client.peerAnswers = (await answers).texts
    this.#isHeld = false
    if (this.#socket.isClosed) return
    this.#answer(this.#parts.service)
    this.#client.peerAnswers = undefined
    this.#work()
  }

  #pass(place: Exclude<Location, string>, { links }: Locations): void {
    const client = this.#client
    if (client.queue !== undefined || client.watched.length > 0) {
      // The client's transaction has begun here, and the cache has gone to another node.
      client.isLeaving = true
      return
    }
    if (client.hops >= HOPS_MAX) {
      client.fail('TRYAGAIN the cache is being moved to another node')
      return
    }
    if (this.#forwarding !== undefined && this.#forwarding.key !== forwardingKey(place, client)) {
      if (this.#forwarding.waiting > 0) {
        this.#hold()
        return
      }
      this.#forwarding.close()
      this.#forwarding = undefined
    }
    if (this.#forwarding === undefined) {
      const forwarding: ForwardingConnection = new ForwardingConnection({
        place,
        links,
        client,
        take: (bytes) => {
          this.#socket.write(bytes)
          this.#send()
          if (this.#socket.isBehind) forwarding.pause()
          this.#socket.pace()
        },
        drained: () => this.#resume(),
        opened: () => this.#goOn(),
        answered: () => this.#goOn(),
        lost: (unanswered, isWhole) => {
          if (this.#forwarding === forwarding) this.#lose(unanswered, isWhole)
        },
      })
      this.#forwarding = forwarding
    }
    if (!this.#forwarding.isOpen) {
      this.#hold()
      return
    }
    this.#orphanedMs = undefined
    // What was answered here leaves before.
    this.#send()
    this.#forwarding.send(client)
  }

  /** What has become of the requests under way is not known. */
  #lose(unanswered: number, isWhole: boolean): void {
    const { isBound, isOpen, repeatable } = this.#forwarding ?? {}
    this.#forwarding = undefined
    if (!isOpen) {
      // Nothing was sent, and another node may lead the cache soon.
      this.#goOnSoon()
      return
    }
    if (isBound || !isWhole) {
      this.cut()
      return
    }
    if (unanswered === 1 && repeatable !== undefined && !this.#isHeld) {
      // The request is answered, or goes on waiting, where its keys are now.
      this.#client.args = repeatable
      this.#client.count = repeatable.length
      this.#hold()
      this.#goOnSoon()
      return
    }
    for (let left = unanswered; left > 0; left--) {
      this.#reply.error(
        'UNKNOWN the connection to the node that serves this cache was lost: the command may or may not have run',
      )
    }
    this.#send()
    this.#goOn()
    this.#resume()
  }

  /** Whether nobody could be asked for the cache for too long. */
  #hasGivenUp(): boolean {
    const hasGivenUp =
      performance.now() - (this.#orphanedMs ?? Number.POSITIVE_INFINITY) > LEADER_MS
    if (hasGivenUp) this.#orphanedMs = undefined
    return hasGivenUp
  }

  #goOnSoon(): void {
    this.#orphanedMs ??= performance.now()
    setTimeout(() => this.#goOn(), POLL_INTERVAL_MS)
  }

  /** The reply leaves when enough nodes have what it promises. */
  #waitForCopies(confirmed: Promise<boolean>, start: number): void {
    const end = this.#reply.size
    this.#isHeld = true
    this.#isUnconfirmed = true
    void confirmed.then((isConfirmed) => {
      this.#isUnconfirmed = false
      if (!isConfirmed && end > start) {
        this.#reply.remove(start, end)
        const nodes = Math.max(2, this.#client.cache.settings.writeQuorum ?? 1)
        this.#reply.error(`UNKNOWN the write may be lost: fewer than ${nodes} nodes have it`)
      }
      this.#isHeld = false
      if (!this.#socket.isClosed) this.#work()
    })
  }

  /** Keeps the request, and all after it, until `#goOn`. */
  #hold(): void {
    this.#isHeld = true
    this.#isWaiting = true
  }

  #goOn(): void {
    if (!this.#isWaiting || this.#socket.isClosed) return
    this.#isWaiting = false
    this.#isHeld = false
    this.#serve()
    this.#work()
  }

  /** Messages of one turn leave together. */
  #wake(): void {
    if (this.heldBytes > LISTENER_BYTES_MAX) this.cut()
    if (this.#isAwake) return
    this.#isAwake = true
    setImmediate(() => {
      this.#isAwake = false
      this.#send()
    })
  }

  #send(): void {
    // A message waits for the end of a reply that another process has begun.
    if (!this.#isUnconfirmed && this.#forwarding?.isBetween !== false) this.#socket.flush()
  }
}

/** Messages that a subscriber has not taken, as in Redis. Publishers do not wait for it. */
const LISTENER_BYTES_MAX = 32 * 1_024 ** 2

/** Before it has authenticated, a client needs a few hundred bytes. */
const ANONYMOUS_BYTES_MAX = 256 * 1_024

/** While a table changes, two processes may send a request to each other. */
const HOPS_MAX = 3
/** Longer than another node needs to take over. */
const LEADER_MS = 8_000
const POLL_INTERVAL_MS = 10
