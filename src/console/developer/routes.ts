import type { Session } from '../api/session.ts'
import type { PageRoute } from '../page-route.ts'

const mayRead = (session: Session) => session.maySomewhere('read')

/** The pages of developers, in the order of the navigation. */
export const DEVELOPER_ROUTES: readonly PageRoute[] = [
  {
    path: '/',
    load: async () => (await import('./home.tsx')).Home,
    isAllowed: mayRead,
    link: { section: '', label: 'Home', href: '/', icon: 'home' },
  },
]
