import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { revokeOwnToken, revokeToken } from '../../api-types/tokens.ts'
import type { whoAmI } from '../../api-types/users.ts'
import { isBrowserToken } from '../../base/sign-in-link.ts'
import { createPrincipal, maySomewhere, type Principal } from '../../slice/principal.ts'
import { NODE_URL } from '../location.ts'
import { type ApiResponse, call } from './client.ts'
import { storeToken } from './stored-token.ts'

/**
 * The current user and their permissions. The console uses the permissions only to decide what to
 * show; the node authorizes every request.
 */
export type Session = Pick<Principal, 'name' | 'isAnonymous' | 'may'> & {
  readonly maySomewhere: Principal['may']
  /** The server's URL for links and build files. */
  readonly publicUrl: string
  /** The response of `/me`, with the artifact permissions merged into `permissions`. */
  readonly me: ApiResponse<typeof whoAmI>
}

export const SessionContext = createContext(sessionOf({ name: 'anonymous', permissions: [] }))

export function useSession(): Session {
  return useContext(SessionContext)
}

/**
 * Loads the session for `token`, which defaults to the stored token. Pass null to get the
 * permissions of anonymous users.
 */
export async function loadSession(token?: string | null): Promise<Session> {
  return sessionOf(await call<typeof whoAmI>('GET', '/me', { token }))
}

/** Removes the stored token, and revokes it if it was created by signing in. */
export async function signOut({ name, me: { loginToken } }: Session): Promise<void> {
  try {
    if (loginToken !== undefined) {
      const params = { name: loginToken }
      await call<typeof revokeOwnToken>('DELETE', '/me/tokens/{name}', { params })
    } else if (isBrowserToken(name)) {
      await call<typeof revokeToken>('DELETE', '/tokens/{name}', { params: { name } })
    }
  } finally {
    storeToken(undefined)
  }
}

function sessionOf(me: Session['me']): Session {
  const { name, artifactPermissions = [] } = me
  const permissions = [...me.permissions, ...artifactPermissions]
  const isAnonymous = name === 'anonymous'
  const principal = createPrincipal({ name, isAnonymous, permissions })
  return {
    name,
    isAnonymous,
    publicUrl: me.publicUrl ?? NODE_URL,
    may: principal.may,
    maySomewhere: (action, target) => maySomewhere(principal, action, target),
    me: { ...me, permissions },
  }
}
