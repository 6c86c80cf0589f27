import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { LicensedComponent, LicensedContents } from '../../api-types/contents.ts'
import { describeChain, describeDoubts } from '../../api-types/contents-text.ts'
import { href } from '../location.ts'
import { Caveats } from './caveats.tsx'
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
  return (
    <>
      <Card title={title} actions={actions}>
        <Table
          label={title}
          columns={COLUMNS}
          rows={libraries}
          keyOf={coordinatesOf}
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

const COLUMNS: readonly Column<LicensedComponent>[] = [
  {
    title: 'Library',
    sortBy: nameOf,
    cell: (component) => (
      <Link class="anywhere" href={href`/search?q=${coordinatesOf(component)}`}>
        {nameOf(component)}
      </Link>
    ),
  },
  { title: 'Version', cell: ({ version }) => version },
  {
    title: 'Licence',
    sortBy: showLicences,
    cell: (component) => showLicences(component) || <span class="faint">unknown</span>,
  },
  {
    title: 'How it is included',
    cell: (component) => <span class="faint anywhere">{describeChain(component)}</span>,
  },
]

function coordinatesOf(component: LicensedComponent): string {
  return `${nameOf(component)}:${component.version}`
}

function nameOf({ groupId, artifactId }: LicensedComponent): string {
  return `${groupId}:${artifactId}`
}

/** Formats a component's licences. A name that has no SPDX identifier is shown in quotes. */
function showLicences({ licenses }: LicensedComponent): string {
  const names = licenses.map(({ name, spdx }) => spdx ?? `“${name}”`)
  return [...new Set(names)].join(' OR ')
}
