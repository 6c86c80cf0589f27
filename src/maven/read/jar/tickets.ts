/**
 * Tickets for browsing a jar. A sandboxed page sends no credentials when it loads its styles and
 * scripts, so the URL carries a ticket: a signed, expiring permission to read one jar.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { utf8 } from '../../../base/bytes.ts'
import type { RequestId } from '../../../base/ids.ts'
import type { ControlStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { TICKET_KEY } from '../../../base/stored-names.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'

export type JarName = {
  readonly classifier: 'javadoc' | 'sources'
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

export type TicketParts = {
  readonly control: ControlStore
  readonly newRequestId: () => RequestId
  readonly newKey: () => string
  readonly nowMs: () => number
}

/** Ticket lifetime. The holder of a revoked token can read the jar for at most this long. */
const LIFETIME_MS = 60 * 60_000

/** Length of the signature in hex digits (128 bits). It must match the length in `TICKET`. */
const SIGNATURE_DIGITS = 32

/** The ticket format: `~<expiry>.<signature>.<repository>`. */
export const TICKET = /^~([0-9a-z]{1,11})\.([0-9a-f]{32})\.([\w.-]+)$/

/** Returns the URL path of a jar's contents, relative to the server root. */
export function contentsPath(jar: JarName, ticket?: string): string {
  const names = [jar.classifier, jar.groupId, jar.artifactId, jar.version].map(encodeURIComponent)
  const segments = ticket === undefined ? names : [...names, ticket]
  return `${segments.join('/')}/`
}

export class Tickets {
  readonly #parts: TicketParts
  #key: string | undefined

  constructor(parts: TicketParts) {
    this.#parts = parts
  }

  /**
   * Issues a ticket. The caller must have checked that the user may read the jar in `repository`.
   */
  async issue(jar: JarName, repository: string): Promise<Result<string, Refusal>> {
    const expiry = (this.#parts.nowMs() + LIFETIME_MS).toString(36)
    const signature = await this.#sign(jar, repository, expiry)
    return signature.ok ? ok(`~${expiry}.${signature.value}.${repository}`) : signature
  }

  /**
   * Returns the repository for which the ticket is valid, or undefined if it is expired or forged.
   */
  async verify(jar: JarName, ticket: string): Promise<Result<string | undefined, Refusal>> {
    const [, expiry = '0', ticketSignature = '', repository = ''] = TICKET.exec(ticket) ?? []
    if (Number.parseInt(expiry, 36) <= this.#parts.nowMs()) return ok(undefined)
    const signature = await this.#sign(jar, repository, expiry)
    if (!signature.ok) return signature
    const isAuthentic = timingSafeEqual(utf8(signature.value), utf8(ticketSignature))
    return ok(isAuthentic ? repository : undefined)
  }

  async #sign(jar: JarName, repository: string, expiry: string): Promise<Result<string, Refusal>> {
    if (this.#key === undefined) {
      const key = await this.#readOrCreateKey()
      if (!key.ok) return key
      this.#key = key.value
    }
    const signed = `${contentsPath(jar)}${repository}/${expiry}`
    const hmac = createHmac('sha256', utf8(this.#key)).update(signed).digest('hex')
    return ok(hmac.slice(0, SIGNATURE_DIGITS))
  }

  /**
   * Reads the signing secret, and creates it if it is missing. If several nodes create it
   * concurrently, the first write wins.
   */
  async #readOrCreateKey(): Promise<Result<string, Refusal>> {
    const { control, newKey, newRequestId } = this.#parts
    const found = await control.get(TICKET_KEY)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value !== undefined) return ok(found.value.value)
    const written = await control.write([{ kind: 'put', key: TICKET_KEY, value: newKey() }], {
      preconditions: [{ key: TICKET_KEY, revision: 'absent' }],
      requestId: newRequestId(),
    })
    if (written.ok || written.error.kind === 'conflict') return this.#readOrCreateKey()
    return err(storeRefusal(written.error))
  }
}
