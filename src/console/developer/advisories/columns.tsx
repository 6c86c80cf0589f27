/** Table columns, badges and links for showing findings. */

import { Link } from 'wouter-preact'
import type { Finding, Severity } from '../../../api-types/advisories.ts'
import { commonName, SEVERITIES } from '../../../api-types/advisories-text.ts'
import { upgradeHref } from '../../code/links.ts'
import { Badge, type Tone } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { showNumber } from '../../format.ts'
import { href } from '../../location.ts'
import { BlockLink } from '../block-link.tsx'

const TONES: Readonly<Record<Severity, Tone>> = {
  malicious: 'bad',
  critical: 'bad',
  high: 'warning',
  unrated: 'warning',
  moderate: 'info',
  low: 'neutral',
}

type BadgeProps = { readonly severity: Severity; readonly count?: number }

export function SeverityBadge({ severity, count }: BadgeProps) {
  const text = count === undefined ? severity : `${showNumber(count)} ${severity}`
  return <Badge tone={TONES[severity]}>{text}</Badge>
}

export function AdvisoryLink({ name }: { readonly name: string }) {
  return (
    <Link class="nowrap" href={href`/advisories/${name}`}>
      {name}
    </Link>
  )
}

/** Links to the comparison that shows which applications a library's fix would break. */
export function UpgradeLink({ library, to }: { readonly library: string; readonly to: string }) {
  const label = `Check upgrade of ${library.split(':')[1]} to ${to}`
  return (
    <div class="small nowrap">
      <Link href={upgradeHref(library, to)} aria-label={label}>
        Check upgrade
      </Link>
    </div>
  )
}

export function Fix({ library, to }: { readonly library: string; readonly to: string }) {
  return (
    <div class="nowrap">
      {to}
      <UpgradeLink library={library} to={to} />
    </div>
  )
}

export function keyOfFinding({ advisory, component, isProbable }: Finding): string {
  return `${advisory.id} ${component} ${isProbable}`
}

export const FINDING_COLUMNS: readonly Column<Finding>[] = [
  {
    title: 'Severity',
    sortBy: ({ advisory }) => SEVERITIES.indexOf(advisory.severity),
    cell: ({ advisory }) => <SeverityBadge severity={advisory.severity} />,
  },
  {
    title: 'Advisory',
    sortBy: ({ advisory }) => commonName(advisory),
    cell: ({ advisory }) => (
      <div>
        <AdvisoryLink name={commonName(advisory)} />
        <div class="faint small anywhere">{advisory.summary}</div>
      </div>
    ),
  },
  {
    title: 'Library',
    sortBy: ({ component }) => component,
    cell: ({ component, isProbable }) => {
      const [groupId, artifactId, version] = component.split(':')
      return (
        <div class="library">
          {artifactId} {version} {isProbable && <Badge>probable</Badge>}
          <div class="faint small">{groupId}</div>
          <BlockLink target={component} />
        </div>
      )
    },
  },
  {
    title: 'Fixed in',
    cell: ({ component, fixedIn }) =>
      fixedIn ? <Fix library={component} to={fixedIn} /> : <span class="faint">none</span>,
  },
]
