import { randomBytes } from 'node:crypto'
import * as z from 'zod/mini'
import { DAY_MS } from '../../base/duration.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { browserTokenName, SIGN_IN_LINK_MINUTES } from '../../base/sign-in-link.ts'
import { type ControlAccess, ControlTable, type Unconfirmed } from './control-table.ts'
import { digestOf } from './credential.ts'
import { isExpired } from './token.ts'
import type { TokenStore } from './token-store.ts'

export const SIGN_IN_LINK_PREFIX = 'access/sign-in-link/'

/** Lifetime of a browser's token. It is short because the token belongs to no account. */
const SESSION_MS = 7 * DAY_MS

const Link = z.object({
  expiresMs: z.number(),
  createdBy: z.optional(z.string()),
  /** Digest of the cluster token that created the link. The link ends with that token. */
  creatorSha256: z.optional(z.string()),
})

/** The link has expired, was used, or never existed. */
const INVALID_LINK = { kind: 'invalid-link' } as const

/**
 * Single-use codes that a browser exchanges for an administrator's token. Their digests are in the
 * control state, since a load balancer may send the browser to any node.
 */
export class SignInLinks {
  readonly #table: ControlTable<z.infer<typeof Link>>
  readonly #tokens: TokenStore

  constructor(access: ControlAccess, tokens: TokenStore) {
    this.#tokens = tokens
    this.#table = new ControlTable({
      access,
      prefix: SIGN_IN_LINK_PREFIX,
      parse: (_, json) => Link.safeParse(json).data,
      onChange: () => {},
    })
  }

  /** Creates a link's code, and deletes the expired ones. */
  async create(
    createdBy?: string,
  ): Promise<Result<{ readonly code: string; readonly expiresMs: number }, Unconfirmed>> {
    const rows = await this.#table.read()
    if (!rows.ok) return rows
    const nowMs = Date.now()
    const code = randomBytes(24).toString('hex')
    const expiresMs = nowMs + SIGN_IN_LINK_MINUTES * 60_000
    const creatorSha256 = this.#tokens.all.find(({ name }) => name === createdBy)?.sha256
    const value = JSON.stringify({ expiresMs, createdBy, creatorSha256 })
    const expired = rows.value.filter((row) => row.value.expiresMs <= nowMs)
    const written = await this.#table.write([
      { kind: 'put', key: keyOf(code), value },
      ...expired.map(({ key }) => ({ kind: 'delete' as const, key })),
    ])
    // A write without preconditions cannot conflict; the check only narrows the error type.
    if (written.ok || written.error.kind === 'conflict') return ok({ code, expiresMs })
    return err(written.error)
  }

  /** Uses up a code, and returns a new token. Removes the expired tokens of earlier links. */
  async redeem(code: string) {
    const rows = await this.#table.read()
    if (!rows.ok) return rows
    const nowMs = Date.now()
    const link = rows.value.find(({ key }) => key === keyOf(code))
    if (link === undefined || link.value.expiresMs <= nowMs) return err(INVALID_LINK)
    const tokens = await this.#tokens.list()
    if (!tokens.ok) return tokens
    const { creatorSha256 } = link.value
    const creator = tokens.value.find(({ sha256 }) => sha256 === creatorSha256)
    const isWithdrawn = creatorSha256 && (creator === undefined || isExpired(creator, nowMs))
    if (isWithdrawn) return err(INVALID_LINK)
    const { key, revision } = link
    const used = await this.#table.write([{ kind: 'delete', key }], [{ key, revision }])
    if (!used.ok) return err(used.error.kind === 'conflict' ? INVALID_LINK : used.error)
    for (const token of tokens.value) {
      if (token.isLogin && isExpired(token, nowMs)) await this.#tokens.revoke(token.name)
    }
    return this.#tokens.create({
      name: browserTokenName(randomBytes(6).toString('hex')),
      role: 'admin',
      isLogin: true,
      createdBy: link.value.createdBy,
      expiresMs: nowMs + SESSION_MS,
    })
  }
}

function keyOf(code: string): string {
  return SIGN_IN_LINK_PREFIX + digestOf(code)
}
