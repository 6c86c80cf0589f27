import { useEffect, useState } from 'preact/hooks'
import { Router } from 'wouter-preact'
import { ADMIN_ROUTES } from '../admin/routes.ts'
import { loadSession, SessionContext } from '../api/session.ts'
import { storedToken, watchToken } from '../api/stored-token.ts'
import { useLoad } from '../api/use-load.ts'
import { CODE_ROUTES } from '../code/routes.ts'
import { Loaded } from '../components/feedback.tsx'
import { DEVELOPER_ROUTES } from '../developer/routes.ts'
import { CONSOLE_PATH } from '../location.ts'
import { CurrentPage } from './current-page.tsx'
import { Layout } from './layout.tsx'

const ROUTES = [...DEVELOPER_ROUTES, ...CODE_ROUTES, ...ADMIN_ROUTES]

/** Session refresh interval. A new grant appears in the navigation within this time. */
const SESSION_REFRESH_MS = 30_000

export function App() {
  const [token, setToken] = useState(storedToken)
  useEffect(() => watchToken(() => setToken(storedToken())), [])
  const session = useLoad(() => loadSession(), [token], { refreshMs: SESSION_REFRESH_MS })
  if (session.value === undefined) {
    return (
      <main class="alone">
        <Loaded from={session}>{() => null}</Loaded>
      </main>
    )
  }
  return (
    <SessionContext.Provider value={session.value}>
      <Router base={CONSOLE_PATH}>
        <Layout routes={ROUTES}>
          <CurrentPage routes={ROUTES} />
        </Layout>
      </Router>
    </SessionContext.Provider>
  )
}
