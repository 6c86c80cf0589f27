import type { Session } from '../api/session.ts'
import type { PageRoute } from '../page-route.ts'

const isAdministrator = (session: Session) => session.may('administer')

/**
 * Reports whether the user may release applications. A release token may view and update only its
 * own application.
 */
const mayRelease = (session: Session) =>
  isAdministrator(session) || session.me.releases !== undefined

const PLATFORM = 'Platform'
const ADMINISTRATION = 'Administration'

/** The admin pages, in navigation order. */
export const ADMIN_ROUTES: readonly PageRoute[] = [
  {
    path: '/cluster',
    load: async () => (await import('./pages.ts')).ClusterPage,
    isAllowed: (session) => session.may('read'),
    link: { section: PLATFORM, label: 'Cluster', href: '/cluster', icon: 'server' },
  },
  {
    path: '/applications',
    load: async () => (await import('./pages.ts')).ApplicationsPage,
    isAllowed: mayRelease,
    link: { section: PLATFORM, label: 'Applications', href: '/applications', icon: 'grid' },
  },
  {
    path: '/applications/:name/:tab?',
    load: async () => (await import('./pages.ts')).ApplicationPage,
    isAllowed: mayRelease,
  },
  {
    path: '/services',
    load: async () => (await import('./pages.ts')).ServicesPage,
    isAllowed: isAdministrator,
    link: { section: PLATFORM, label: 'Services', href: '/services', icon: 'layers' },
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
    link: {
      section: ADMINISTRATION,
      label: 'Repositories',
      href: '/repositories',
      icon: 'database',
    },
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
    link: { section: ADMINISTRATION, label: 'Storage', href: '/storage', icon: 'pie' },
  },
  {
    path: '/trash',
    load: async () => (await import('./pages.ts')).TrashPage,
    isAllowed: (session) => session.maySomewhere('delete'),
    link: { section: ADMINISTRATION, label: 'Trash', href: '/trash', icon: 'trash' },
  },
  {
    path: '/blocks',
    load: async () => (await import('./pages.ts')).BlocksPage,
    isAllowed: (session) => session.maySomewhere('read'),
    link: { section: ADMINISTRATION, label: 'Blocks', href: '/blocks', icon: 'block' },
  },
  {
    path: '/access/:tab?',
    load: async () => (await import('./pages.ts')).AccessPage,
    isAllowed: isAdministrator,
    link: { section: ADMINISTRATION, label: 'Access', href: '/access', icon: 'shield' },
  },
  {
    path: '/audit/:tab?',
    load: async () => (await import('./pages.ts')).AuditPage,
    isAllowed: isAdministrator,
    link: { section: ADMINISTRATION, label: 'Audit', href: '/audit', icon: 'list' },
  },
  {
    path: '/backups',
    load: async () => (await import('./pages.ts')).BackupsPage,
    isAllowed: isAdministrator,
    link: { section: ADMINISTRATION, label: 'Backups', href: '/backups', icon: 'archive' },
  },
]
