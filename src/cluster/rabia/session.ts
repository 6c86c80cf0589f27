import type { Request } from './batch.ts'
import type { Applied } from './machine.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Ensures that each request takes effect once (R12), by storing the sequence number and result of
 * each client's last request. Sessions are replicated state: all nodes hold the same sessions in
 * the same order, and evict the same session.
 */
export class Sessions {
  readonly #byClient = new Map<string, Session>()
  /** The ends of the LRU list. Moving an entry in a linked list is cheaper than in a `Map`. */
  #oldest: Session | undefined
  #newest: Session | undefined
  readonly #limit: number
  /** The last slot in which an evicted session was used. */
  #floor: SlotNumber = 0

  /** `limit` is the maximum number of sessions, and must be the same on all nodes. */
  constructor(limit: number) {
    this.#limit = limit
  }

  get size(): number {
    return this.#byClient.size
  }

  /** Returns the outcome of a request that was already applied or superseded. */
  recordedOutcome({ client, seq }: Request): RecordedOutcome | undefined {
    const session = this.#byClient.get(client)
    return session && outcomeInSession(session, seq)
  }

  /**
   * Applies `request`, unless it was applied before. Its batch was sealed at `at.stamp` and decided
   * in `at.slot`. A client without a session may only send its first request, in a batch that is
   * newer than all evicted sessions. Any other request could be a duplicate whose session was
   * evicted.
   */
  execute(request: Request, at: Position, apply: () => Applied): Executed {
    const { client, seq } = request
    const session = this.#byClient.get(client)
    const outcome = session && outcomeInSession(session, seq)
    if (outcome) return outcome
    const mayOpenSession = seq <= 1 && at.stamp > this.#floor
    if (!session && !mayOpenSession) return { kind: 'expired' }
    const applied = apply()
    if (applied.kind === 'stalled') return applied
    const updated = session ?? this.#create(client)
    updated.seq = seq
    updated.result = applied.result
    updated.slot = at.slot
    this.#touch(updated)
    if (this.#byClient.size > this.#limit) this.#evictOldest()
    return applied
  }

  /** Returns the state for `restore`. It is equal on all nodes that executed the same requests. */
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
      const session = Object.assign(this.#create(client), { seq, result, slot })
      this.#touch(session)
    }
  }

  /** Adds an empty session, which is not in the LRU list yet. */
  #create(client: string): Session {
    const session = { client, seq: 0, result: '', slot: 0, older: undefined, newer: undefined }
    this.#byClient.set(client, session)
    return session
  }

  /** Moves the session to the newest end of the LRU list. */
  #touch(session: Session): void {
    if (session === this.#newest) return
    // Unlink the session. A new session has no neighbours yet.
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

  #evictOldest(): void {
    const session = this.#oldest
    if (!session?.newer) return
    this.#byClient.delete(session.client)
    this.#oldest = session.newer
    this.#oldest.older = undefined
    this.#floor = session.slot
  }
}

/** A snapshot of all sessions, least recently used first. */
export type SessionTable = {
  readonly floor: SlotNumber
  readonly sessions: readonly (readonly [
    client: string,
    seq: number,
    result: string,
    slot: SlotNumber,
  ])[]
}

/** A client's last request, and the session's neighbours in the LRU list. */
type Session = {
  readonly client: string
  seq: number
  result: string
  slot: SlotNumber
  older: Session | undefined
  newer: Session | undefined
}

type Position = { readonly stamp: SlotNumber; readonly slot: SlotNumber }

type RecordedOutcome = Exclude<RequestOutcome, { kind: 'busy' }>

type Executed = RecordedOutcome | Extract<Applied, { kind: 'stalled' }>

function outcomeInSession(session: Session, seq: number): RecordedOutcome | undefined {
  if (seq > session.seq) return undefined
  return seq === session.seq ? { kind: 'applied', result: session.result } : { kind: 'superseded' }
}

/**
 * The outcome of a request.
 *
 * - `applied`: the request was applied exactly once, with this result. A retry gets the same
 *   result.
 * - `busy`: this node cannot accept the request now, for example because its queue or its disk is
 *   full. Nothing was sent, and the client can retry later.
 * - `expired`: the request is too old to distinguish a first attempt from a retry. This attempt
 *   changed nothing, but an earlier attempt may have been applied.
 * - `superseded`: the client has since sent a request with a higher number. This attempt changed
 *   nothing.
 */
export type RequestOutcome =
  | { readonly kind: 'applied'; readonly result: string }
  | { readonly kind: 'busy'; readonly reason: string }
  | { readonly kind: 'expired' }
  | { readonly kind: 'superseded' }
