/** The entries of the sidebar, and the tabs that lead to the related pages of each entry. */
import type { IconName } from '../components/icon.tsx'

type PageLink = { readonly label: string; readonly href: string }

type PageGroup = {
  readonly section: string
  readonly icon: IconName
  /** The entry's label. The default is the label of the first page that the user may view. */
  readonly label?: string
  /** The pages' paths, by label. */
  readonly pages: Readonly<Record<string, string>>
}

export type NavigationEntry = PageLink &
  Pick<PageGroup, 'section' | 'icon'> & { readonly pages: readonly PageLink[] }

const PLATFORM = 'Platform'
const ADMINISTRATION = 'Administration'

const GROUPS: readonly PageGroup[] = [
  { section: '', icon: 'home', pages: { Home: '/' } },
  { section: '', icon: 'folder', pages: { Browse: '/browse' } },
  {
    section: '',
    icon: 'alert',
    label: 'Findings',
    pages: {
      Open: '/findings',
      Running: '/findings/running',
      'All versions': '/findings/all',
      Gaps: '/findings/gaps',
      Dismissed: '/findings/dismissed',
      Exempt: '/findings/exempt',
      Blocks: '/blocks',
    },
  },
  { section: '', icon: 'search', pages: { 'Build errors': '/why' } },
  { section: '', icon: 'upload', pages: { Upload: '/upload', Stages: '/stages' } },
  { section: '', icon: 'key', pages: { 'My tokens': '/tokens' } },
  { section: PLATFORM, icon: 'server', pages: { Cluster: '/cluster' } },
  {
    section: PLATFORM,
    icon: 'grid',
    pages: { Applications: '/applications', Services: '/services' },
  },
  { section: ADMINISTRATION, icon: 'database', pages: { Repositories: '/repositories' } },
  {
    section: ADMINISTRATION,
    icon: 'pie',
    pages: { Storage: '/storage', Trash: '/trash', Backups: '/backups' },
  },
  { section: ADMINISTRATION, icon: 'shield', pages: { Access: '/access' } },
  { section: ADMINISTRATION, icon: 'list', pages: { Audit: '/audit' } },
]

/** Returns the entries with the pages that the user may view. Each links to its first page. */
export function navigationEntries(mayView: (href: string) => boolean): NavigationEntry[] {
  return GROUPS.flatMap((group) => {
    const pages = Object.entries(group.pages)
      .map(([label, href]) => ({ label, href }))
      .filter(({ href }) => mayView(href))
    const [first] = pages
    if (first === undefined) return []
    return { ...group, label: group.label ?? first.label, href: first.href, pages }
  })
}

/** Reports whether `path` is one of the entry's pages, or below one. */
export function isWithin({ pages }: NavigationEntry, path: string): boolean {
  return pages.some(({ href }) => path === href || path.startsWith(`${href}/`))
}

/** Returns the tabs of the page at `path`. A page that is alone in its entry has none. */
export function tabsAt(entries: readonly NavigationEntry[], path: string) {
  const isCurrent = ({ href }: PageLink) => path === href || path === `${href}/`
  const pages = entries.find((entry) => entry.pages.some(isCurrent))?.pages ?? []
  return pages.length < 2 ? [] : pages.map((page) => ({ ...page, isCurrent: isCurrent(page) }))
}
