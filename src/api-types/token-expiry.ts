/** Decides which tokens' expiry is announced, and in which words. Does no I/O. */
import { DAY_MS, roughDuration } from '../base/duration.ts'
import { shellWord } from '../base/shell-word.ts'
import type { CallerToken, ExpiringToken, Token } from './tokens.ts'

/** Long enough to outlast the holiday of whoever has to act. */
const NOTICE_MS = 14 * DAY_MS

/** A token counts as in use for this long, which covers a monthly job that has skipped a run. */
const IN_USE_MS = 70 * DAY_MS

export function expiresSoon({ expiresMs = 0 }: Pick<Token, 'expiresMs'>, nowMs: number): boolean {
  return expiresMs > nowMs && expiresMs - nowMs <= NOTICE_MS
}

/** Returns the tokens in use that expire soon. No build depends on a sign-in. */
export function expiringAmong(tokens: readonly Token[], nowMs: number): ExpiringToken[] {
  return tokens.flatMap(({ name, expiresMs = 0, lastUsedMs = -Infinity, isLogin, userName }) => {
    const isInUse = nowMs - lastUsedMs <= IN_USE_MS && !isLogin
    if (!isInUse || !expiresSoon({ expiresMs }, nowMs)) return []
    return { name, expiresMs, ...(userName !== undefined && { isPassword: true }) }
  })
}

/** Returns the command that renews a token without failing the jobs that use it. */
export function renewalCommand({ name, user, isPassword }: ExpiringToken): string {
  if (isPassword) return 'aether token create <name> --role <role> --expires 90d'
  return `aether token rotate ${shellWord(name)} --overlap 1d${user ? ' --personal' : ''}`
}

/** Describes a token's expiry, as in `ci expires in 2 d`. */
export function describeTokenExpiry({ name, expiresMs }: ExpiringToken, nowMs: number): string {
  return `${name} expires in ${roughDuration(expiresMs - nowMs)}`
}

type Caller = { readonly name: string; readonly token?: CallerToken | undefined }

/** Returns warnings about the caller's token, and about `own`, the caller's personal tokens. */
export function ownExpiryWarnings(me: Caller, own: readonly Token[], nowMs: number): string[] {
  const user = /^user:(.*)/.exec(me.name)?.[1]
  const current = me.token && expiresSoon(me.token, nowMs) ? [me.token] : []
  return [...current, ...expiringAmong(own, nowMs)].map((token: CallerToken) => {
    const expiry = describeTokenExpiry(token, nowMs)
    if (token.isReplaced) return `this old secret of ${expiry}. Switch to the token's new secret`
    const who = user ? 'To renew it, sign in and run' : 'An administrator can renew it'
    return `the token ${expiry}. ${who}: ${renewalCommand({ ...token, user })}`
  })
}
