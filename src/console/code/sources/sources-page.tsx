import { Link, Redirect, useLocation } from 'wouter-preact'
import type { listSources, SourceList } from '../../../api-types/sources.ts'
import { formatGa } from '../../../maven/model/coordinates.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded, Notice } from '../../components/feedback.tsx'
import { type Crumb, Page } from '../../components/page.tsx'
import { artifactHref } from '../../developer/links.ts'
import { useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { SignIn } from '../../shell/sign-in.tsx'
import { type SourceVersion, sourceHref } from '../links.ts'
import { useVersions, VersionSelect } from '../version-select.tsx'
import { FileList } from './file-list.tsx'
import { FileTree } from './file-tree.tsx'
import { SourceView } from './source-view.tsx'

const GUESSED = 'The frame names no stored version, so its lines may differ from these.'

/** Shows a file or directory of a version's sources jar. */
export function SourcesPage({ params }: PageProps<'group' | 'artifact' | 'version' | 'rest'>) {
  const { group: groupId, artifact: artifactId, version } = params
  const path = params.rest.replace(/\/$/, '')
  const artifact = formatGa({ groupId, artifactId })
  const repository = useQueryParameter('repository')[0] || undefined
  const className = useQueryParameter('class')[0] || undefined
  const guessed = useQueryParameter('guessed')[0] ? true : undefined
  const { isAnonymous } = useSession()
  const [, navigate] = useLocation()
  const versions = useVersions(artifact, repository)
  const request = { artifact, version, repository, className }
  const sources = useLoad(
    (signal) => callRepository<typeof listSources>('sources', request, signal),
    [request],
  )
  const shown = { groupId, artifactId, version: sources.value?.version ?? version, repository }

  // Replace `latest` and a class by what they stand for, so that a copied line link stays right.
  const match = sources.value?.match
  if (match !== undefined || shown.version !== version) {
    return <Redirect to={sourceHref(shown, match ?? path, { guessed }) + location.hash} replace />
  }
  const isMissing = sources.problem?.status === 404
  if (isAnonymous && sources.problem && versions.length === 0) return <SignIn />

  const warning = guessed && versions.length > 1 ? GUESSED : undefined
  const choose = (chosen: string) =>
    navigate(sourceHref({ ...shown, version: chosen }, path, { class: className }) + location.hash)
  return (
    <Page
      title={path.split('/').at(-1) || 'Sources'}
      crumbs={crumbsOf(shown, path)}
      actions={
        <VersionSelect label="Version" versions={versions} value={version} onChange={choose} />
      }
    >
      {className && sources.value && (
        <Notice tone="warning">No source file was found for {className}.</Notice>
      )}
      <Loaded from={sources}>
        {(list) => <Content list={list} shown={shown} path={path} warning={warning} />}
      </Loaded>
      {isMissing && (
        <p class="faint">
          A build publishes its sources with <code>maven-source-plugin</code> or Gradle's{' '}
          <code>withSourcesJar()</code>.
        </p>
      )}
    </Page>
  )
}

type ContentProps = {
  readonly list: SourceList
  readonly shown: SourceVersion
  readonly path: string
  readonly warning: string | undefined
}

function Content({ list: { archive, files }, shown, path, warning }: ContentProps) {
  if (files.includes(path)) {
    const origin = `${shown.artifactId} ${shown.version}`
    return (
      <div class="viewer">
        <FileTree files={files} current={path} hrefOf={(file) => sourceHref(shown, file)} />
        <div class="stack">
          <SourceView archive={archive} path={path} origin={origin} warning={warning} />
        </div>
      </div>
    )
  }
  const prefix = path && `${path}/`
  const below = files.filter((it) => it.startsWith(prefix)).map((it) => it.slice(prefix.length))
  if (below.length > 0 || path === '') {
    return <FileList key={path} files={below} hrefOf={(name) => sourceHref(shown, prefix + name)} />
  }
  return (
    <Notice tone="warning">
      <p>
        Version {shown.version} has no {path}. <Link href={sourceHref(shown)}>Show its files</Link>.
      </p>
    </Notice>
  )
}

function crumbsOf(shown: SourceVersion, path: string): Crumb[] {
  const artifact = {
    label: shown.artifactId,
    href: artifactHref(shown, shown.version, shown.repository),
  }
  if (path === '') return [artifact]
  const segments = path.split('/')
  const directories = ['Sources', ...segments.slice(0, -1)].map((label, depth) => ({
    label,
    href: sourceHref(shown, segments.slice(0, depth).join('/')),
  }))
  return [artifact, ...directories]
}
