import type { Session } from '../api/session.ts'
import type { PageRoute } from '../page-route.ts'

const mayRead = (session: Session) => session.maySomewhere('read')
const mayDeploy = (session: Session) => session.maySomewhere('deploy')

/** The developer pages. */
export const DEVELOPER_ROUTES: readonly PageRoute[] = [
  {
    path: '/',
    load: async () => (await import('./pages.ts')).Home,
    isAllowed: mayRead,
  },
  {
    path: '/search',
    load: async () => (await import('./pages.ts')).Search,
    isAllowed: mayRead,
  },
  {
    path: '/trace',
    load: async () => (await import('./pages.ts')).TracePage,
    isAllowed: mayRead,
  },
  {
    path: '/artifacts/:group/:artifact/:version?',
    load: async () => (await import('./pages.ts')).Artifact,
    isAllowed: mayRead,
  },
  {
    path: '/browse/*?',
    load: async () => (await import('./pages.ts')).Browse,
    isAllowed: mayRead,
  },
  {
    path: '/files/:repository/*?',
    load: async () => (await import('./pages.ts')).FilePage,
    isAllowed: mayRead,
  },
  {
    path: '/javadoc/:groupId/:artifactId/:version/*?',
    load: async () => (await import('./pages.ts')).JavadocPage,
    isAllowed: mayRead,
  },
  {
    path: '/findings/:tab?',
    load: async () => (await import('./pages.ts')).FindingsPage,
    isAllowed: mayRead,
  },
  {
    path: '/advisories/:name',
    load: async () => (await import('./pages.ts')).AdvisoryPage,
    isAllowed: mayRead,
  },
  {
    path: '/why',
    load: async () => (await import('./pages.ts')).WhyPage,
    // Also open to signed-in users without any grant, who need this page the most.
    isAllowed: (session) => mayRead(session) || !session.isAnonymous,
  },
  {
    path: '/upload',
    load: async () => (await import('./pages.ts')).Upload,
    isAllowed: mayDeploy,
  },
  {
    path: '/stages',
    load: async () => (await import('./pages.ts')).StagesPage,
    isAllowed: mayDeploy,
  },
  {
    path: '/stages/:id',
    load: async () => (await import('./pages.ts')).StagePage,
    isAllowed: mayDeploy,
  },
  {
    path: '/tokens',
    load: async () => (await import('./pages.ts')).OwnTokens,
    isAllowed: (session) => !session.isAnonymous,
  },
  {
    path: '/api',
    load: async () => (await import('./pages.ts')).Reference,
    isAllowed: mayRead,
  },
]
