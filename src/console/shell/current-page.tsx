import { useErrorBoundary } from 'preact/hooks'
import { Link, matchRoute, Redirect, useLocation, useRouter } from 'wouter-preact'
import { PASSWORD_PAGE } from '../../base/password-link.ts'
import { SIGN_IN_LINK_PAGE } from '../../base/sign-in-link.ts'
import { useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { Button } from '../components/button.tsx'
import { Empty, Spinner } from '../components/feedback.tsx'
import { Page } from '../components/page.tsx'
import { CONSOLE_PATH } from '../location.ts'
import type { PageProps, PageRoute } from '../page-route.ts'
import { SetPassword } from './set-password.tsx'
import { SignIn } from './sign-in.tsx'

/** Home pages for users who may read no repository. The first allowed one is used. */
const OTHER_HOMES = ['/applications', '/cluster', '/why']

/** Renders the page for the current URL, or else the sign-in, forbidden or not-found page. */
export function CurrentPage({ routes }: { readonly routes: readonly PageRoute[] }) {
  const session = useSession()
  const { parser } = useRouter()
  // Called only to subscribe to changes. The path that it returns is partly decoded, but parameters
  // must be decoded exactly once.
  useLocation()
  const path = location.pathname.slice(CONSOLE_PATH.length)
  if (path === '/sign-in' || path === SIGN_IN_LINK_PAGE) return <SignIn />
  if (path === PASSWORD_PAGE) return <SetPassword />
  for (const route of routes) {
    const [isMatch, params] = matchRoute(parser, route.path, path)
    if (!isMatch) continue
    if (route.isAllowed(session))
      return <LazyPage key={route.path} route={route} params={decodeParams(params)} />
    if (session.isAnonymous) return <SignIn />
    const home = OTHER_HOMES.find((each) =>
      routes.find((it) => it.path === each)?.isAllowed(session),
    )
    return route.path === '/' && home ? <Redirect replace href={home} /> : <Forbidden />
  }
  return (
    <Page title="Not found">
      <Empty title="This page does not exist">
        Use the search box, or go to the <Link href="/">home page</Link>.
      </Empty>
    </Page>
  )
}

function decodeParams(
  params: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  const pairs = Object.entries(params).map(([name, value = '']) => [
    name === '*' ? 'rest' : name,
    decodeLeniently(value),
  ])
  return Object.fromEntries(pairs)
}

/** Decodes percent escapes. Unlike `decodeURIComponent`, it accepts a stray percent sign. */
function decodeLeniently(text: string): string {
  // Escape the two characters that have a special meaning in a query value.
  const escaped = text.replace(/[+&]/g, encodeURIComponent)
  return new URLSearchParams(`value=${escaped}`).get('value') ?? ''
}

function LazyPage({ route, params }: PageProps<string> & { readonly route: PageRoute }) {
  const { value: Component, problem } = useLoad(route.load, [])
  const [error] = useErrorBoundary(reportError)
  if (problem === undefined && error === undefined) {
    return Component === undefined ? <Spinner /> : <Component params={params} />
  }
  return (
    <Page title="This page cannot be shown">
      <Empty
        title="Reload the page. Aether may have been updated, or the server may be unreachable."
        action={<Button onClick={() => location.reload()}>Reload</Button>}
      />
    </Page>
  )
}

function Forbidden() {
  const { name } = useSession()
  return (
    <Page title="Not allowed">
      <Empty title={`${name} does not have permission to view this page`}>
        Ask an administrator for permission, or <Link href="/sign-in">sign in</Link> as someone
        else.
      </Empty>
    </Page>
  )
}
