import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { Evidence, LicensedComponent, LicensedContents } from '../../api-types/contents.ts'
import { describeChain, describeDoubts } from '../../api-types/contents-text.ts'
import type { getDependencyTree } from '../../api-types/dependency-tree.ts'
import { formatGa, formatGav } from '../../maven/model/coordinates.ts'
import { callRepository } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { artifactHref } from '../developer/links.ts'
import { href } from '../location.ts'
import { Caveats } from './caveats.tsx'
import { DottedName } from './dotted-name.tsx'
import { Badge } from './feedback.tsx'
import { Card } from './page.tsx'
import { type Column, Table } from './table.tsx'

type Props = {
  readonly title: string
  readonly contents: LicensedContents
  readonly actions?: ComponentChildren
}

/**
 * Lists the libraries and licences of a version or running slice, with a warning if the list is
 * incomplete.
 */
export function ContentsCard({ title, contents, actions }: Props) {
  const doubts = describeDoubts(contents)
  const libraries = contents.components.filter(({ evidence }) => evidence !== 'itself')
  const links = useLoad((signal) => loadTreeLinks(contents, signal), [title])
  const inclusion: Column<LicensedComponent> = {
    title: 'How it is included',
    cell: (component) => (
      <Inclusion component={component} link={links.value?.get(formatGav(component))} />
    ),
  }
  return (
    <>
      <Card title={title} actions={actions}>
        <Table
          label={title}
          columns={[...COLUMNS, inclusion]}
          rows={libraries}
          keyOf={formatGav}
          empty={<p>No bundled libraries or dependencies were found.</p>}
          isStacked
        />
      </Card>
      <Caveats
        summary="This list is incomplete. Libraries that are not listed are not checked."
        notes={doubts}
      />
    </>
  )
}

type TreeLink = { readonly href: string; readonly text: string }

/** Returns a link for each library that the version's tree has, by its coordinates. */
async function loadTreeLinks({ components }: LicensedContents, signal: AbortSignal) {
  const links = new Map<string, TreeLink>()
  const own = components.find(({ evidence }) => evidence === 'itself')
  const hasDependencies = components.some((it) => it.evidence === 'dependency' || it.neededBy)
  if (own === undefined || !hasDependencies) return links
  const input = { artifact: formatGa(own), version: own.version }
  const tree = await callRepository<typeof getDependencyTree>('dependency-tree', input, signal)
  let direct = ''
  for (const entry of tree.entries) {
    if (entry.depth === 0) direct = entry.artifactId
    const isAtRuntime = entry.scope === 'compile' || entry.scope === 'runtime'
    if (entry.omittedFor !== undefined || !isAtRuntime) continue
    links.set(formatGav(entry), {
      href: artifactHref(own, own.version) + href`?tab=dependencies&filter=${formatGa(entry)}:`,
      text: entry.depth === 0 ? 'direct dependency' : `via ${direct}`,
    })
  }
  return links
}

type InclusionProps = { readonly component: LicensedComponent; readonly link: TreeLink | undefined }

function Inclusion({ component, link }: InclusionProps) {
  const place = describeChain(component)
  if (link === undefined)
    return (
      <span class="faint">
        <DottedName name={place} />
      </span>
    )
  return (
    <span title={place}>
      <Link href={link.href}>{link.text}</Link>{' '}
      {BUNDLED.includes(component.evidence) && <Badge>bundled</Badge>}
    </span>
  )
}

const BUNDLED: readonly Evidence[] = ['checksum', 'pom.properties', 'file-name']

const COLUMNS: readonly Column<LicensedComponent>[] = [
  {
    title: 'Library',
    sortBy: formatGa,
    cell: (component) => (
      <Link href={href`/search?q=${formatGav(component)}`}>
        <DottedName name={formatGa(component)} />
      </Link>
    ),
  },
  { title: 'Version', cell: ({ version }) => version },
  {
    title: 'Licence',
    sortBy: showLicences,
    cell: (component) => showLicences(component) || <span class="faint">unknown</span>,
  },
]

/** Formats a component's licences. A name that has no SPDX identifier is shown in quotes. */
function showLicences({ licenses }: LicensedComponent): string {
  const names = licenses.map(({ name, spdx }) => spdx ?? `“${name}”`)
  return [...new Set(names)].join(' OR ')
}
