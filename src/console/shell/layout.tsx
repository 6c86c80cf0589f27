import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Link, matchRoute, useLocation, useRouter } from 'wouter-preact'
import { signOut, useSession } from '../api/session.ts'
import { useAction } from '../api/use-action.ts'
import { Button } from '../components/button.tsx'
import { Icon } from '../components/icon.tsx'
import { PageTabs } from '../components/page.tsx'
import { Toasts } from '../components/toast.tsx'
import { AnnouncedWarnings, announceWarnings } from '../components/warning-list.tsx'
import { CONSOLE_PATH } from '../location.ts'
import type { PageRoute } from '../page-route.ts'
import { isWithin, type NavigationEntry, navigationEntries, tabsAt } from './navigation.ts'
import { SearchBox } from './search-box.tsx'

type LayoutProps = { readonly routes: readonly PageRoute[]; readonly children: ComponentChildren }

/** Renders the frame around every page: the top bar with the search box, and the navigation. */
export function Layout({ routes, children }: LayoutProps) {
  const session = useSession()
  const [path] = useLocation()
  const [isMenuOpen, setMenuOpen] = useState(false)
  const main = useRef<HTMLElement>(null)
  const { parser } = useRouter()
  const routeOf = (href: string) => routes.find((route) => matchRoute(parser, route.path, href)[0])
  const links = navigationEntries((href) => routeOf(href)?.isAllowed(session) === true)

  // Holds the path of the initial page load, which the effect skips. The first navigation clears
  // it, so that a return to that page is not skipped.
  const firstPath = useRef<string | undefined>(path)
  useEffect(() => {
    if (path === firstPath.current) return
    firstPath.current = undefined
    setMenuOpen(false)
    scrollTo(0, 0)
    // Move the focus to the content, as a full page load would, unless the user is typing.
    if (document.activeElement?.matches('input')) return
    main.current?.focus({ preventScroll: true })
  }, [path])

  return (
    <div class={links.length === 0 ? 'layout bare' : 'layout'}>
      <header class="top-bar">
        <button type="button" class="skip button" onClick={() => main.current?.focus()}>
          Skip to content
        </button>
        <button
          type="button"
          class="menu button quiet"
          aria-label="Menu"
          aria-expanded={isMenuOpen}
          onClick={() => setMenuOpen(!isMenuOpen)}
        >
          <Icon name="menu" />
        </button>
        <Link href="/" class="brand" aria-label="Aether">
          <Icon name="logo" />
          <span>Aether</span>
        </Link>
        {session.maySomewhere('read') && <SearchBox />}
        <Account />
      </header>
      {links.length > 0 && <Navigation links={links} path={path} isOpen={isMenuOpen} />}
      <main ref={main} tabIndex={-1}>
        <AnnouncedWarnings />
        <PageTabs.Provider value={tabsAt(links, path)}>{children}</PageTabs.Provider>
      </main>
      <Toasts />
    </div>
  )
}

type NavigationProps = {
  readonly links: readonly NavigationEntry[]
  readonly path: string
  /** Whether the menu is open. Only small screens collapse it. */
  readonly isOpen: boolean
}

function Navigation({ links, path, isOpen }: NavigationProps) {
  return (
    <nav class={isOpen ? 'side-bar open' : 'side-bar'} aria-label="Pages">
      {[...Map.groupBy(links, ({ section }) => section)].map(([section, members]) => (
        <div key={section}>
          {section !== '' && <p>{section}</p>}
          {members.map((entry) => (
            <Link
              key={entry.href}
              href={entry.href}
              aria-current={isWithin(entry, path) ? 'page' : undefined}
            >
              <Icon name={entry.icon} />
              {entry.label}
            </Link>
          ))}
        </div>
      ))}
      <div>
        <a href={`${CONSOLE_PATH}/manual/`}>
          <Icon name="book" />
          Manual
        </a>
      </div>
    </nav>
  )
}

function Account() {
  const session = useSession()
  const [path] = useLocation()
  // Without an argument, `announceWarnings` clears the warnings that the user was shown.
  const signOutAction = useAction(() => signOut(session).finally(announceWarnings))
  if (session.isAnonymous) {
    if (path === '/sign-in' || !session.maySomewhere('read')) return null
    return (
      <Link href="/sign-in" state={{ from: location.pathname }} class="account button">
        Sign in
      </Link>
    )
  }
  return (
    <div class="account">
      <span class="faint">{session.name.replace(/^user:/, '')}</span>
      <Button kind="quiet" onClick={signOutAction.run} isBusy={signOutAction.isBusy}>
        Sign out
      </Button>
    </div>
  )
}
