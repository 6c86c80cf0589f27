import { text, utf8 } from '../../base/bytes.ts'
import type { NewRecord, StoredRecord } from '../records/index.ts'

const REPLY_TO = 'aether-reply-to'

/** The responder's message, or its error text. */
export type Reply = NewRecord | string

/** Requests that await a reply. They are not persisted, since they end with their connections. */
export class Replies {
  readonly #waiting = new Map<string, (reply: Reply) => void>()

  /**
   * Registers `onReply` until `forget` is called. Returns the record with a reply-to header added.
   */
  expect(id: string, record: NewRecord, onReply: (reply: Reply) => void): NewRecord {
    this.#waiting.set(id, onReply)
    return { ...record, headers: [...record.headers, { key: REPLY_TO, value: utf8(id) }] }
  }

  forget(id: string): void {
    this.#waiting.delete(id)
  }

  reply(id: string, reply: Reply): void {
    this.#waiting.get(id)?.(reply)
  }

  /** Reports whether the record is a request whose sender has stopped waiting. */
  isAbandoned(record: StoredRecord): boolean {
    const id = replyToOf(record)
    return id !== undefined && !this.#waiting.has(id)
  }
}

/**
 * Returns the reply-to id. Do not use it on the records of streams, where Kafka clients can set
 * this header.
 */
export function replyToOf({ headers }: NewRecord): string | undefined {
  const id = headers.find(({ key }) => key === REPLY_TO)?.value
  return id ? text(id) : undefined
}
