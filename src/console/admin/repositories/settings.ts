/** The settings of repositories as the fields of a form. The node checks their values. */
import type { Repository } from '../../../api-types/repositories.ts'
import { showBytes } from '../../../base/quantity.ts'

export type Setting = {
  /** As the API has it. */
  readonly name: string
  readonly label: string
  readonly kind?: 'switch' | 'list' | 'size' | 'versions'
  readonly hint?: string
  readonly isRequired?: boolean
  /** Only in the form of an existing repository. */
  readonly isAdvanced?: boolean
}

const VERSIONS: Setting = { name: 'versions', label: 'Versions', kind: 'versions' }

export const SETTINGS: Readonly<Record<Repository['type'], readonly Setting[]>> = {
  hosted: [
    VERSIONS,
    {
      name: 'quota',
      label: 'Quota',
      kind: 'size',
      hint: 'Such as 50GB. Uploads beyond it are refused.',
    },
    {
      name: 'snapshotBuildsMax',
      label: 'Builds kept of each SNAPSHOT',
      hint: 'Empty keeps all.',
      isAdvanced: true,
    },
    { name: 'adminOnly', label: 'Only administrators may deploy', kind: 'switch' },
  ],
  proxy: [
    {
      name: 'url',
      label: 'URL',
      hint: 'Of the Maven repository on the other server.',
      isRequired: true,
    },
    VERSIONS,
    {
      name: 'allow',
      label: 'Allowed groups',
      kind: 'list',
      hint: 'It is asked only for these. Empty means all.',
      isAdvanced: true,
    },
    {
      name: 'deny',
      label: 'Denied groups',
      kind: 'list',
      hint: 'It is never asked for these.',
      isAdvanced: true,
    },
    {
      name: 'storageBytesMax',
      label: 'Storage limit',
      kind: 'size',
      hint: 'Such as 50GB. The least used files go first.',
      isAdvanced: true,
    },
    {
      name: 'minAge',
      label: 'Minimum age',
      hint: 'Such as 7d. Younger releases are not served.',
      isAdvanced: true,
    },
    {
      name: 'minAgeExempt',
      label: 'Exempt from the minimum age',
      kind: 'list',
      hint: 'Urgent fixes, such as org.lib:*:1.0.1.',
      isAdvanced: true,
    },
    {
      name: 'metadataMaxAgeMinutes',
      label: 'Metadata age in minutes',
      hint: 'How old a list of versions may be.',
      isAdvanced: true,
    },
    { name: 'timeoutSeconds', label: 'Timeout in seconds', isAdvanced: true },
    { name: 'username', label: 'User name', hint: 'If the other server asks for one.' },
    {
      name: 'offline',
      label: 'Offline: serve only what was fetched before',
      kind: 'switch',
      isAdvanced: true,
    },
  ],
  group: [
    {
      name: 'members',
      label: 'Members',
      kind: 'list',
      hint: 'They are asked in this order.',
    },
  ],
}

export const CLEANUP_RULES: readonly Setting[] = [
  {
    name: 'keepVersions',
    label: 'Keep the newest versions',
    hint: 'A number for each artifact, such as 5.',
  },
  { name: 'keepAge', label: 'Keep what was deployed within', hint: 'A time, such as 30d or 4w.' },
  {
    name: 'keepUsed',
    label: 'Keep what was downloaded within',
    hint: 'A time, such as 90d or 1y.',
  },
  {
    name: 'cleanupInclude',
    label: 'Only for',
    kind: 'list',
    hint: 'Such as com.acme, org.lib:test-*. Empty means all.',
  },
  {
    name: 'cleanupExclude',
    label: 'Never for',
    kind: 'list',
    hint: 'Groups and artifacts that keep all versions.',
  },
  {
    name: 'dropReleasedSnapshots',
    label: 'Remove a SNAPSHOT once its release exists',
    kind: 'switch',
  },
]

/** What a setting's field shows: empty for its default, `on` for a switch that is set. */
export function textOf({ name, kind }: Setting, repository: Repository | undefined): string {
  const value = repository?.[name]
  if (kind === 'switch') return value ? 'on' : ''
  if (kind === 'size') return value ? showBytes(Number(value)) : ''
  return Array.isArray(value) ? value.join(', ') : `${value ?? ''}`
}

/**
 * The settings whose fields were changed, with null for those that were emptied. The others are
 * left out, since a size is rounded in its field.
 */
export function changesOf(
  settings: readonly Setting[],
  repository: Repository | undefined,
  entered: (name: string) => string,
): Record<string, unknown> {
  const changed = settings.filter((it) => entered(it.name) !== textOf(it, repository))
  return Object.fromEntries(changed.map((it) => [it.name, valueFrom(it, entered(it.name))]))
}

function valueFrom({ kind }: Setting, text: string): unknown {
  if (kind === 'switch') return text !== ''
  if (text === '') return null
  return kind === 'list' ? text.match(/[^\s,]+/g) : text
}
