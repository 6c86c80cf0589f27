import { mayMonitor } from '../../slice/principal.ts'
import type { Session } from '../api/session.ts'
import type { PageRoute } from '../page-route.ts'

const isAdministrator = (session: Session) => session.may('administer')

/** Reports whether the user may view any application, as a viewer or with a release token. */
const mayView = (session: Session) =>
  isAdministrator(session) || session.me.releases !== undefined || session.me.views !== undefined

/** The admin pages. */
export const ADMIN_ROUTES: readonly PageRoute[] = [
  {
    path: '/cluster',
    load: async () => (await import('./pages.ts')).ClusterPage,
    isAllowed: mayMonitor,
  },
  {
    path: '/applications',
    load: async () => (await import('./pages.ts')).ApplicationsPage,
    isAllowed: mayView,
  },
  {
    path: '/applications/:name/:tab?',
    load: async () => (await import('./pages.ts')).ApplicationPage,
    isAllowed: mayView,
  },
  {
    path: '/services',
    load: async () => (await import('./pages.ts')).ServicesPage,
    isAllowed: isAdministrator,
  },
  {
    path: '/services/:name',
    load: async () => (await import('./pages.ts')).ServicePage,
    isAllowed: isAdministrator,
  },
  {
    path: '/repositories',
    load: async () => (await import('./pages.ts')).RepositoriesPage,
    isAllowed: isAdministrator,
  },
  {
    path: '/repositories/:name',
    load: async () => (await import('./pages.ts')).RepositoryPage,
    isAllowed: isAdministrator,
  },
  {
    path: '/storage',
    load: async () => (await import('./pages.ts')).StoragePage,
    isAllowed: isAdministrator,
  },
  {
    path: '/trash',
    load: async () => (await import('./pages.ts')).TrashPage,
    isAllowed: (session) => session.maySomewhere('delete'),
  },
  {
    path: '/blocks',
    load: async () => (await import('./pages.ts')).BlocksPage,
    isAllowed: (session) => session.maySomewhere('read'),
  },
  {
    path: '/access/:tab?',
    load: async () => (await import('./pages.ts')).AccessPage,
    isAllowed: isAdministrator,
  },
  {
    path: '/access/users/:name',
    load: async () => (await import('./pages.ts')).UserPage,
    isAllowed: isAdministrator,
  },
  {
    path: '/audit/:tab?',
    load: async () => (await import('./pages.ts')).AuditPage,
    isAllowed: isAdministrator,
  },
  {
    path: '/backups',
    load: async () => (await import('./pages.ts')).BackupsPage,
    isAllowed: isAdministrator,
  },
]
