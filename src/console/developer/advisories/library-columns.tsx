/** Columns and cells for tables that have one row per vulnerable library. */

import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { AdvisorySummary } from '../../../api-types/advisories.ts'
import { commonName, SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { ListedLibrary } from '../../../api-types/findings.ts'
import { familiesIn, upgradeSteps } from '../../../api-types/upgrades-text.ts'
import { showCount } from '../../../base/text.ts'
import { upgradeHref } from '../../code/links.ts'
import { DottedName } from '../../components/dotted-name.tsx'
import { Badge } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { href } from '../../location.ts'
import { BlockLink } from '../block-link.tsx'
import { BlockedBadge } from '../marks.tsx'
import { AdvisoryLink, SeverityBadge, UpgradeLink } from './columns.tsx'

export type VulnerableLibrary = Pick<
  ListedLibrary,
  'library' | 'isProbable' | 'severity' | 'advisories' | 'upgrades'
>

/** Returns the start of a verdict, such as `2 vulnerable libraries`. */
export function describeVulnerable(count: number): string {
  if (count === 0) return 'No open findings are known'
  return showCount(count, 'vulnerable library', 'vulnerable libraries')
}

export const LIBRARY_COLUMNS: readonly Column<VulnerableLibrary>[] = [
  {
    title: 'Severity',
    sortBy: ({ severity }) => SEVERITIES.indexOf(severity),
    cell: ({ severity }) => <SeverityBadge severity={severity} />,
  },
  {
    title: 'Library',
    sortBy: ({ library }) => library,
    cell: ({ library, isProbable, upgrades }) => {
      const unblocked = upgrades.filter(({ blocked }) => !blocked)
      const versions = unblocked.map(({ component }) => component.split(':')[2])
      const range = versions.length > 1 ? `[${versions.join('],[')}]` : versions[0]
      const [groupId = '', artifactId] = library.split(':')
      return (
        <div class="library-name">
          <Link href={href`/search?q=${library}`}>{artifactId}</Link>{' '}
          {isProbable && <Badge>probable</Badge>}
          <div class="faint small">
            <DottedName name={groupId} />
          </div>
          {range ? (
            <BlockLink target={`${library}:${range}`} />
          ) : (
            <BlockedBadge blocked={upgrades[0]?.blocked} />
          )}
        </div>
      )
    },
  },
  {
    title: 'Upgrade',
    cell: ({ library, upgrades }) => (
      <ul class="upgrades">
        {upgradeSteps(upgrades).map(({ from, to, caveat }) => (
          <li key={from}>
            {from} {to !== undefined && <strong class="nowrap">→ {to}</strong>}
            {caveat !== undefined && <div class="faint small">{caveat}</div>}
            {to !== undefined && <UpgradeLink library={library} to={to} />}
          </li>
        ))}
        {familiesIn(upgrades).map(({ libraries, to }) => {
          const others = libraries.filter((it) => it !== library).map((it) => `${it}:${to}`)
          return (
            <li key={others.join()} class="small">
              <div title={libraries.join(', ')}>
                With {showCount(others.length, 'related library', 'related libraries')}{' '}
                <strong class="nowrap">→ {to}</strong>
              </div>
              <Link href={upgradeHref(library, to, others)}>Check together</Link>
            </li>
          )
        })}
      </ul>
    ),
  },
]

type AdvisoriesProps = {
  readonly advisories: readonly AdvisorySummary[]
  readonly actionFor?: ((advisory: AdvisorySummary) => ComponentChildren) | undefined
}

/** Shows a library's worst advisory, which is the first. The others start collapsed. */
export function Advisories({ advisories, actionFor }: AdvisoriesProps) {
  const [worst, ...others] = advisories.map((advisory, at) => (
    <li key={advisory.id}>
      <div class="row">
        <AdvisoryLink name={commonName(advisory)} />
        {at > 0 && <SeverityBadge severity={advisory.severity} />}
        {actionFor?.(advisory)}
      </div>
      <div class="faint small anywhere">{advisory.summary}</div>
    </li>
  ))
  return (
    <ul class="advisory-list">
      {worst}
      {others.length > 0 && (
        <li>
          <details>
            <summary class="small">
              {showCount(others.length, 'more advisory', 'more advisories')}
            </summary>
            <ul class="advisory-list">{others}</ul>
          </details>
        </li>
      )}
    </ul>
  )
}
