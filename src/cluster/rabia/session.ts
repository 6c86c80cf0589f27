import type { Request } from './batch.ts'
import type { Applied } from './machine.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Makes every request take effect once (R12), by the number and result of each client's last
 * request. Part of the replicated state: all nodes hold the same sessions in the same order and
 * forget the same one.
 */
export class Sessions {
  readonly #byClient = new Map<string, Session>()
  /**
   * The ends of a list in the order of last use. Moving an entry in it costs less than in a `Map`.
   */
  #oldest: Session | undefined
  #newest: Session | undefined
  readonly #limit: number
  /** The last slot in which a forgotten session was used. */
  #floor: SlotNumber = 0

  /** At most `limit` sessions; the least recently used is forgotten. Equal on all nodes. */
  constructor(limit: number) {
    this.#limit = limit
  }

  get size(): number {
    return this.#byClient.size
  }

  /** The outcome of a request that needs no new slot, if it is known. */
  known({ client, seq }: Request): Known | undefined {
    const session = this.#byClient.get(client)
    return session && knownTo(session, seq)
  }

  /**
   * Applies `request` as part of a batch sealed at `stamp` and decided in `slot`, unless it was
   * before. A client without a session must send its first request, in a batch younger than
   * anything forgotten. Otherwise it could be a second copy whose session is gone.
   */
  execute(request: Request, at: Position, apply: () => Applied): Executed {
    const { client, seq } = request
    const session = this.#byClient.get(client)
    const known = session && knownTo(session, seq)
    if (known) return known
    if (!session && (seq > 1 || at.stamp <= this.#floor)) return { kind: 'expired' }
    const applied = apply()
    if (applied.kind === 'stalled') return applied
    const used = session ?? this.#begin(client)
    used.seq = seq
    used.result = applied.result
    used.slot = at.slot
    this.#use(used)
    if (this.#byClient.size > this.#limit) this.#forgetOldest()
    return applied
  }

  /** What `restore` takes back: the same on all nodes that executed the same. */
  snapshot(): SessionTable {
    const sessions: SessionTable['sessions'][number][] = []
    for (let session = this.#oldest; session; session = session.newer) {
      const { client, seq, result, slot } = session
      sessions.push([client, seq, result, slot])
    }
    return { floor: this.#floor, sessions }
  }

  restore({ floor, sessions }: SessionTable): void {
    this.#floor = floor
    this.#byClient.clear()
    this.#oldest = undefined
    this.#newest = undefined
    for (const [client, seq, result, slot] of sessions) {
      this.#use(Object.assign(this.#begin(client), { seq, result, slot }))
    }
  }

  /** Adds a session, unused so far. */
  #begin(client: string): Session {
    const session = { client, seq: 0, result: '', slot: 0, older: undefined, newer: undefined }
    this.#byClient.set(client, session)
    return session
  }

  /** Puts it at the end of the list. */
  #use(session: Session): void {
    if (session === this.#newest) return
    const { older, newer } = session
    if (older) older.newer = newer
    else if (newer) this.#oldest = newer
    if (newer) newer.older = older
    session.older = this.#newest
    session.newer = undefined
    if (this.#newest) this.#newest.newer = session
    else this.#oldest = session
    this.#newest = session
  }

  #forgetOldest(): void {
    const session = this.#oldest
    if (!session?.newer) return
    this.#byClient.delete(session.client)
    this.#oldest = session.newer
    this.#oldest.older = undefined
    this.#floor = session.slot
  }
}

/** All sessions, the least recently used first: `[client, seq, result, slot]`. */
export type SessionTable = {
  readonly floor: SlotNumber
  readonly sessions: readonly (readonly [
    client: string,
    seq: number,
    result: string,
    slot: SlotNumber,
  ])[]
}

/**
 * The last request of a client, and the sessions that were used right before and after this one.
 */
type Session = {
  readonly client: string
  seq: number
  result: string
  slot: SlotNumber
  older: Session | undefined
  newer: Session | undefined
}

type Position = { readonly stamp: SlotNumber; readonly slot: SlotNumber }

type Known = Exclude<Outcome, { kind: 'busy' }>

type Executed = Known | Extract<Applied, { kind: 'stalled' }>

function knownTo(session: Session, seq: number): Known | undefined {
  if (seq > session.seq) return undefined
  return seq === session.seq ? { kind: 'applied', result: session.result } : { kind: 'superseded' }
}

/**
 * The outcome of a request.
 *
 * - `applied`: exactly once, with this result of the state machine (a retry gets the first result).
 * - `busy`: the bounded queue is full; nothing was sent, try again later.
 * - `expired`: too old to tell a first try from a retry; this try changed nothing, an earlier one
 *   may have.
 * - `superseded`: the client has since sent a request with a higher number; this try changed
 *   nothing.
 */
export type Outcome =
  | { readonly kind: 'applied'; readonly result: string }
  | { readonly kind: 'busy'; readonly reason: string }
  | { readonly kind: 'expired' }
  | { readonly kind: 'superseded' }
