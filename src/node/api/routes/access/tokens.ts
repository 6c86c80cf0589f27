import {
  createToken,
  describeRole,
  keepPassword,
  listTokens,
  revokeToken,
  rotateToken,
  rotateTokenWithOverlap,
  type Token,
} from '../../../../api-types/tokens.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import { shellWord } from '../../../../base/shell-word.ts'
import type { Principal } from '../../../../slice/index.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import type { Unconfirmed } from '../../../access/control-table.ts'
import { findExpiringTokens } from '../../../access/expiring-tokens.ts'
import { hashPassword } from '../../../access/password-hash.ts'
import { secretsOf, showToken, type TokenRecord } from '../../../access/token.ts'
import type { LastAdministrator, NameTaken, UnknownToken } from '../../../access/token-store.ts'
import { type ApiRefusal, clusterFailure, conflict, notFound } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { type AccessRouteParts, checkRepositories, checkRole } from './checks.ts'

/** Returns the routes for cluster tokens. They respond once a change is in effect on this node. */
export function tokenRoutes(parts: AccessRouteParts): Route[] {
  const { access } = parts
  const { tokens, lastUse } = access
  const withCreator = <T extends Token>(token: T, { name }: Principal): T => ({
    ...token,
    createdBy: name,
  })
  const rotate = async (name: string, principal: Principal, overlapMs?: number) => {
    // A token that rotates itself stays with the same people, so it keeps its creator.
    const adopt = (token: TokenRecord) =>
      principal.name === name ? token : withCreator(token, principal)
    const rotated = await tokens.rotate(name, adopt, overlapMs)
    if (!rotated.ok) {
      const { error } = rotated
      return err(error.kind === 'imported-password' ? NO_SECRET : revocationRefusal(name, error))
    }
    for (const { sha256 } of secretsOf(rotated.value.before)) lastUse.forget(sha256)
    return ok(rotated.value.after)
  }
  return [
    route(listTokens, async () => {
      const [listed, lastUses, expiring] = await Promise.all([
        tokens.list(),
        lastUse.all(),
        findExpiringTokens(access),
      ])
      if (!listed.ok) return err(clusterFailure(listed.error, 'Try again.'))
      // Last uses are optional: tokens must be listable and revocable while the map is unavailable.
      const times = lastUses.ok ? lastUses.value : undefined
      return ok({ tokens: listed.value.map((token) => showToken(token, times)), expiring })
    }),

    route(createToken, async ({ body: { lifetimeMs, ...fields }, query, principal, audit }) => {
      const { name } = fields
      const token = { ...fields, expiresMs: lifetimeMs && Date.now() + lifetimeMs }
      const refusal =
        checkRole(token, query['all-groups']) ??
        (await checkRepositories(parts, token.repositories))
      if (refusal !== undefined) return err(refusal)
      const created = await tokens.create(withCreator(token, principal))
      if (!created.ok) return err(creationRefusal(name, created.error))
      await audit(`token ${name} (${describeRole(token)})`)
      return created
    }),

    route(keepPassword, async ({ body: { lifetimeMs, password, ...fields }, principal, audit }) => {
      const { name, userName } = fields
      const token = { ...fields, expiresMs: Date.now() + lifetimeMs }
      const refusal = checkRole(token) ?? (await checkRepositories(parts, token.repositories))
      if (refusal !== undefined) return err(refusal)
      const existingName = tokens.all.find((each) => each.userName === userName)?.name
      if (existingName !== undefined) {
        const detail = `The password of ${userName} is already imported as the token '${existingName}'.`
        const next = `Revoke it first: aether token revoke ${shellWord(existingName)}`
        return err(conflict('name-taken', detail, next))
      }
      const created = await tokens.create(
        withCreator(token, principal),
        await hashPassword(password),
      )
      if (!created.ok) return err(creationRefusal(name, created.error))
      await audit(`token ${name} (${describeRole(token)}, the password of ${userName})`)
      const { token: _text, ...withoutText } = created.value
      return ok(withoutText)
    }),

    route(rotateToken, ({ params, principal }) => rotate(params.name, principal)),

    route(rotateTokenWithOverlap, ({ params, principal, body }) =>
      rotate(params.name, principal, body.overlapMs),
    ),

    route(revokeToken, ({ params: { name }, audit }) =>
      revokeWithGrants(access, name, () => audit(`token ${name}`)),
    ),
  ]
}

export async function revokeWithGrants(
  { tokens, grants, lastUse }: AccessControl,
  name: string,
  audit: () => Promise<unknown>,
): Promise<Result<Token, ApiRefusal>> {
  const revoked = await tokens.revoke(name)
  if (!revoked.ok) return err(revocationRefusal(name, revoked.error))
  for (const { sha256 } of secretsOf(revoked.value)) lastUse.forget(sha256)
  await audit()
  const removed = await grants.removeAllOf(`token:${name}`)
  if (!removed.ok) return err(clusterFailure(removed.error, SEE_GRANTS))
  return ok(showToken(revoked.value))
}

function revocationRefusal(
  name: string,
  error: UnknownToken | LastAdministrator | Unconfirmed,
): ApiRefusal {
  if (error.kind === 'unknown-token') {
    const { problem } = notFound(
      `There is no such token; existing tokens: ${error.names.join(', ')}.`,
    )
    return { problem: { ...problem, kind: error.kind } }
  }
  if (error.kind !== 'last-administrator') return clusterFailure(error, SEE_TOKENS)
  const detail = `'${name}' is the only administrator token that never expires: ${LOCKED_OUT}`
  const next = 'Create another token first: aether token create <name> --role admin'
  return conflict(error.kind, detail, next)
}

function creationRefusal(name: string, error: NameTaken | Unconfirmed): ApiRefusal {
  if (error.kind !== 'name-taken') return clusterFailure(error, SEE_TOKENS)
  const next =
    'Choose another name, or give the existing token a new secret: ' +
    `aether token rotate ${shellWord(name)}`
  return conflict(error.kind, `The token '${name}' already exists.`, next)
}

const NO_SECRET = conflict(
  'imported-password',
  'An imported password cannot be rotated.',
  'Replace it with a token: aether token create <name> --role <role>',
)

const SEE_TOKENS = 'See the current tokens: aether token list'
const SEE_GRANTS = 'The token is revoked. See whether it still has grants: aether access list'
const LOCKED_OUT = 'without that token, nobody could create new tokens.'
