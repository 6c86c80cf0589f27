import { text, utf8 } from '../../base/bytes.ts'
import type { NewRecord, StoredRecord } from '../records/index.ts'

const REPLY_TO = 'aether-reply-to'

/** The responder's message, or the text of its error. */
export type Reply = NewRecord | string

/** The requests that wait for a reply. They are in memory only, as their connections are. */
export class Replies {
  readonly #waiting = new Map<string, (reply: Reply) => void>()

  /** Gives the request to send. `replied` is called until `forget`. */
  expect(id: string, record: NewRecord, replied: (reply: Reply) => void): NewRecord {
    this.#waiting.set(id, replied)
    return { ...record, headers: [...record.headers, { key: REPLY_TO, value: utf8(id) }] }
  }

  forget(id: string): void {
    this.#waiting.delete(id)
  }

  reply(id: string, reply: Reply): void {
    this.#waiting.get(id)?.(reply)
  }

  /** Whether it is a request whose sender no longer waits. */
  isAbandoned(record: StoredRecord): boolean {
    const id = replyToOf(record)
    return id !== undefined && !this.#waiting.has(id)
  }
}

/** Only for the records of queues: no client can set this header there. */
export function replyToOf({ headers }: NewRecord): string | undefined {
  const id = headers.find(({ key }) => key === REPLY_TO)?.value
  return id ? text(id) : undefined
}
