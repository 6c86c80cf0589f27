import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { revokeOwnToken } from '../../api-types/tokens.ts'
import type { whoAmI } from '../../api-types/users.ts'
import { createPrincipal, maySomewhere, type Principal } from '../../slice/principal.ts'
import { NODE_URL } from '../location.ts'
import { type Answer, call } from './client.ts'
import { storeToken } from './stored-token.ts'

/** Who uses the console. It only decides what is offered: the node checks every request. */
export type Session = Pick<Principal, 'name' | 'isAnonymous' | 'may'> & {
  readonly maySomewhere: Principal['may']
  /** The server's URL for links and build files. */
  readonly publicUrl: string
  /** The answer of `/me`, with those on artifacts among its `permissions`. */
  readonly me: Answer<typeof whoAmI>
}

export const SessionContext = createContext(sessionOf({ name: 'anonymous', permissions: [] }))

export function useSession(): Session {
  return useContext(SessionContext)
}

/** The session of the stored token, or of `token`; null asks what anyone may do. */
export async function loadSession(token?: string | null): Promise<Session> {
  return sessionOf(await call<typeof whoAmI>('GET', '/me', { token }))
}

/** Forgets the token, and revokes it if a sign-in has made it. */
export async function signOut({ me: { loginToken: name } }: Session): Promise<void> {
  try {
    if (name === undefined) return
    await call<typeof revokeOwnToken>('DELETE', '/me/tokens/{name}', { params: { name } })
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
