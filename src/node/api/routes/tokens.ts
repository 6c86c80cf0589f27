import { createToken, listTokens, revokeToken } from '../../../api-types/tokens.ts'
import { err, ok } from '../../../base/result.ts'
import type { TokenStore } from '../../access/token-store.ts'
import { badRequest, conflict, notFound, unanswered } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

/** A change is answered when it is committed and effective on this node. */
export function tokenRoutes(tokens: TokenStore): Route[] {
  return [
    route(listTokens, async () => {
      const listed = await tokens.list()
      return listed.ok ? ok({ tokens: listed.value }) : err(unanswered(listed.error, 'Try again.'))
    }),

    route(createToken, async ({ body: { name, role, blueprint } }) => {
      if ((role === 'release') !== (blueprint !== undefined)) return err(NOT_BOUND)
      const created = await tokens.create(name, role, { blueprint })
      if (created.ok) {
        const { text, ...token } = created.value
        return ok({ ...token, token: text })
      }
      if (created.error.kind !== 'name-taken') return err(unanswered(created.error, SEE_TOKENS))
      const next = `Choose another name, or revoke that one first: aether token revoke ${name}`
      return err(conflict(created.error.kind, `The token '${name}' exists already.`, next))
    }),

    route(revokeToken, async ({ params: { name } }) => {
      const revoked = await tokens.revoke(name)
      if (revoked.ok) return revoked
      const { error } = revoked
      if (error.kind === 'unknown-token') {
        const { problem } = notFound(`There is no such token; there are ${error.names.join(', ')}.`)
        return err({ problem: { ...problem, kind: error.kind } })
      }
      if (error.kind !== 'last-administrator') return err(unanswered(error, SEE_TOKENS))
      const detail = `'${name}' is the only administrator's token: without it nobody could make others.`
      const next = 'Make another one first: aether token create <name> --role admin'
      return err(conflict(error.kind, detail, next))
    }),
  ]
}

const SEE_TOKENS = 'See the current tokens: aether token list'

const NOT_BOUND = badRequest(
  'A token with the role release, and no other, names the blueprint that it may update: ' +
    '"blueprint":"shop".',
)
