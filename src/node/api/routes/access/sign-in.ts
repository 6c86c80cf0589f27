import { setPassword } from '../../../../api-types/local-users.ts'
import {
  finishSignIn,
  type SignedIn,
  signInCallback,
  signInMethod,
  signInWithPassword,
  signOut,
  startSignIn,
} from '../../../../api-types/users.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import { normalizeUserName } from '../../../../base/user-name.ts'
import type { Exchange } from '../../../../slice/index.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import type { AccountRefusal } from '../../../access/users/accounts.ts'
import { type ClientAddress, clientAddressOf } from '../../../access/users/client-address.ts'
import type { ApiRefusal } from '../../api-refusal.ts'
import { queryOf } from '../../request.ts'
import { type ApiRequest, type Route, rawRoute, route } from '../../route.ts'
import { accountRefusal, NO_PROVIDER } from './account-refusal.ts'

/** Returns the sign-in routes for `aether login` and the console. */
export function signInRoutes(access: AccessControl): Route[] {
  const { accounts, localAccounts, realm } = access
  return [
    route(signInMethod, () =>
      ok({ method: accounts.method, hasLocalUsers: localAccounts.isInUse, realm }),
    ),

    route(signInWithPassword, ({ body: { username, password }, ...request }) =>
      signIn(request, (address) => accounts.signInWithPassword(username, password, address)),
    ),

    route(setPassword, ({ body: { username, code, password }, ...request }) =>
      signIn(request, async () => {
        const name = normalizeUserName(username)
        const signedIn = await localAccounts.setPassword(name, code, password)
        const user = `user:${name}`
        if (signedIn.ok) await request.audit(`password for ${user}`, { action: 'set', by: user })
        return signedIn
      }),
    ),

    route(startSignIn, async ({ query }) => {
      const url = await accounts.authorizationUrl(query)
      return url.ok ? ok({ url: url.value }) : err(accountRefusal(url.error))
    }),

    rawRoute(signInCallback, ({ query: { state }, exchange }) =>
      accounts.method === 'oidc' ? forwardCallback(exchange, state) : NO_PROVIDER,
    ),

    route(finishSignIn, ({ body, ...request }) =>
      signIn(request, (address) => accounts.signInWithCode(body, address)),
    ),

    route(signOut, async ({ body: { token }, audit }) => {
      const revoked = await accounts.revokeByText(token)
      if (!revoked.ok) return err(accountRefusal(revoked.error))
      if (revoked.value === undefined) return ok({ isRevoked: false })
      await audit(`personal token ${revoked.value.name}`, { by: `user:${revoked.value.user}` })
      return ok({ isRevoked: true })
    }),
  ]
}

async function signIn(
  { exchange, audit }: Pick<ApiRequest, 'exchange' | 'audit'>,
  attempt: (address: ClientAddress) => Promise<Result<SignedIn, AccountRefusal>>,
): Promise<Result<SignedIn, ApiRefusal>> {
  const address = clientAddressOf(exchange.request)
  const signedIn = await attempt(address)
  if (!signedIn.ok) return err(accountRefusal(signedIn.error))
  const { user, name, groups } = signedIn.value
  await audit(`personal token ${name} (groups: ${groups.join(', ')})`, { by: `user:${user}` })
  return signedIn
}

/**
 * Redirects the browser to the console or to `aether login`, so that the provider needs only one
 * redirect URI. If `state` identifies neither, it shows the authorization response for the user to
 * copy. Redeeming that response requires the code verifier of the client that started the sign-in.
 */
function forwardCallback(exchange: Exchange, state: string): undefined {
  const { request, response } = exchange
  const query = queryOf(exchange).toString()
  const target = redirectTargetOf(state, query)
  const text = target === undefined ? `${PASTE_INSTRUCTIONS}\n\n${query}\n` : ''
  response.writeHead(target === undefined ? 200 : 303, {
    ...(target !== undefined && { Location: target }),
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': Buffer.byteLength(text),
    'Cache-Control': 'no-store',
    'Referrer-Policy': 'no-referrer',
    'X-Content-Type-Options': 'nosniff',
  })
  response.end(request.method === 'HEAD' ? undefined : text)
  return undefined
}

/** Returns the redirect URL. `state` starts with `console.`, or with the port of `aether login`. */
function redirectTargetOf(state: string, query: string): string | undefined {
  if (state.startsWith('console.')) return `../../../console/sign-in#${query}`
  const [, port] = /^([1-9]\d{0,4})\./.exec(state) ?? []
  return port === undefined ? undefined : `http://127.0.0.1:${port}/?${query}`
}

const PASTE_INSTRUCTIONS =
  'Paste this line into the "aether login" command that you started yourself.\nDo not share ' +
  'it: anyone who has it can sign in as you.'
