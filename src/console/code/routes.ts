import type { Session } from '../api/session.ts'
import type { PageRoute } from '../page-route.ts'

const isAllowed = (session: Session) => session.maySomewhere('read')
const pages = () => import('./code-pages.ts')

/** The pages that show source code. */
export const CODE_ROUTES: readonly PageRoute[] = [
  {
    path: '/sources/:group/:artifact/:version/*?',
    load: async () => (await pages()).SourcesPage,
    isAllowed,
  },
  { path: '/entries/:repository/*', load: async () => (await pages()).EntryPage, isAllowed },
  { path: '/classes/:name', load: async () => (await pages()).ClassPage, isAllowed },
  { path: '/compare/:group/:artifact', load: async () => (await pages()).ComparePage, isAllowed },
]
