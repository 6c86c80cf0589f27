import { Link, Redirect } from 'wouter-preact'
import { showBytes } from '../../../base/quantity.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { CodeBlock } from '../../components/code.tsx'
import { DownloadLink } from '../../components/download-link.tsx'
import { Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import type { PageProps } from '../../page-route.ts'
import { SignIn } from '../../shell/sign-in.tsx'
import { browseCrumbs, browseHref, filePath } from '../links.ts'
import { WhyForPath } from '../why/why-card.tsx'
import { entryHref } from './entry-link.ts'
import { type FileContent, loadFile } from './file-content.ts'

/**
 * Shows a stored file. The node sends a browser here if it opens a file URL that requires signing
 * in. HTML is shown as text and is never executed.
 */
export function FilePage({ params: { repository, rest } }: PageProps<'repository' | 'rest'>) {
  // Drop empty segments, and `.` and `..`, which would send the token to other routes of the node.
  const segments = rest.split('/').filter((segment) => !['', '.', '..'].includes(segment))
  if (segments.length === 0 || location.pathname.endsWith('/')) {
    return <Redirect to={browseHref(segments.join('/'), repository)} replace />
  }
  return <StoredFile repository={repository} segments={segments} />
}

type FileProps = { readonly repository: string; readonly segments: readonly string[] }

function StoredFile({ repository, segments }: FileProps) {
  const { isAnonymous, publicUrl } = useSession()
  const name = segments.at(-1) ?? ''
  const path = filePath(repository, segments.join('/'))
  const file = useLoad((signal) => loadFile(path, signal), [path])
  if (isAnonymous && file.problem?.status === 401) return <SignIn />
  return (
    <Page
      title={name}
      crumbs={browseCrumbs(segments.slice(0, -1), repository)}
      description={file.value && `${showBytes(file.value.sizeBytes)} in ${repository}`}
      actions={
        file.value && (
          <DownloadLink class="button primary" path={path} fileName={name}>
            Download
          </DownloadLink>
        )
      }
    >
      <Loaded from={file}>
        {(content) => (
          <>
            <Card title="Download URL">
              <CodeBlock text={publicUrl + path} label="the link" />
            </Card>
            <Card title="Content">
              <Content
                content={content}
                hrefOf={(entry) => entryHref(repository, segments.join('/'), entry)}
              />
            </Card>
          </>
        )}
      </Loaded>
      {(file.problem?.status === 403 || file.problem?.status === 404) && (
        <WhyForPath path={segments.join('/')} repository={repository} onChange={file.reload} />
      )}
    </Page>
  )
}

type ContentProps = { readonly content: FileContent; readonly hrefOf: (entry: string) => string }

function Content({ content: { text, entries = [] }, hrefOf }: ContentProps) {
  if (text !== undefined)
    return (
      <div class="file-text">
        <CodeBlock text={text} label="the content" />
      </div>
    )
  return (
    <Table
      label="Entries"
      columns={COLUMNS}
      rows={entries.map((entry) => ({ ...entry, hrefOf }))}
      keyOf={({ name }) => name}
      empty={<Empty title="This file is binary, or too large to show" />}
    />
  )
}

type Entry = NonNullable<FileContent['entries']>[number] & Pick<ContentProps, 'hrefOf'>

const COLUMNS: readonly Column<Entry>[] = [
  {
    title: 'Entry',
    sortBy: ({ name }) => name,
    cell: ({ name, hrefOf }) => (
      <Link class="anywhere" href={hrefOf(name)}>
        {name}
      </Link>
    ),
  },
  {
    title: 'Size',
    kind: 'number',
    sortBy: ({ sizeBytes }) => sizeBytes,
    cell: ({ sizeBytes }) => showBytes(sizeBytes),
  },
]
