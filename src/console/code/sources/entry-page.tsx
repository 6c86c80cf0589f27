import { Page } from '../../components/page.tsx'
import { fileHref } from '../../developer/links.ts'
import { useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { SourceView } from './source-view.tsx'

/** Shows an entry of any stored archive. */
export function EntryPage({
  params: { repository, rest: path },
}: PageProps<'repository' | 'rest'>) {
  const [entry] = useQueryParameter('entry')
  const archive = { label: path.slice(path.lastIndexOf('/') + 1), href: fileHref(repository, path) }
  return (
    <Page title={entry} crumbs={[archive]}>
      <SourceView archive={{ repository, path }} path={entry} origin={archive.label} />
    </Page>
  )
}
