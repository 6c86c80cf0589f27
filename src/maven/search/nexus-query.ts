/** Parses the search parameters of Sonatype Nexus's REST API. */
import { ownValue } from '../../base/own-value.ts'
import { ok, type Result } from '../../base/result.ts'
import { invalid, type Refusal } from '../model/refusal.ts'

/** A parsed search. Ids, versions, extension and classifier are patterns; `*` matches any text. */
export type NexusQuery = {
  readonly repository: string | undefined
  /** The keywords, in lowercase. */
  readonly words: readonly string[]
  readonly groupId: string
  readonly artifactId: string
  /** The version. For a SNAPSHOT it matches either a timestamped build or the base version. */
  readonly version: string
  readonly baseVersion: string
  readonly extension: string
  /** The classifier. '' matches files without a classifier, and undefined matches all files. */
  readonly classifier: string | undefined
  readonly isSnapshot: boolean | undefined
  /** SHA-1 or SHA-256 checksums, in lowercase. */
  readonly checksums: readonly string[]
  /** Whether versions in Maven's layout are searched by their coordinates. */
  readonly isMaven: boolean
  /** The files that are searched by path, as in a Nexus raw repository. */
  readonly rawFiles: 'all' | 'outside-layout' | 'none'
  readonly sort: (typeof SORTS)[number] | undefined
  readonly isDescending: boolean
  readonly continuationToken: string | undefined
}

const SORTS = ['group', 'name', 'version', 'repository'] as const

const ALIASES: Readonly<Record<string, string>> = {
  'maven.groupId': 'group',
  'maven.artifactId': 'name',
}

const PARAMETERS = [
  'q',
  'repository',
  'format',
  'group',
  'name',
  'version',
  'prerelease',
  'sha1',
  'sha256',
  'maven.baseVersion',
  'maven.extension',
  'maven.classifier',
  'sort',
  'direction',
  'timeout',
  'continuationToken',
]

/** Maximum number of keywords, since each is matched against every artifact. Others are ignored. */
const WORDS_MAX = 12

/**
 * Parses a query. Rejects unknown parameters and conflicting values for one parameter, because
 * ignoring them would return the wrong files.
 */
export function parseNexusQuery(
  parameters: readonly (readonly [string, string])[],
): Result<NexusQuery, Refusal> {
  const values = new Map<string, string>()
  for (const [spelling, value] of parameters) {
    const name = ownValue(ALIASES, spelling) ?? spelling
    const earlierValue = values.get(name)
    if (earlierValue !== undefined && earlierValue !== value) {
      return invalid(
        `'${spelling}' is given twice, as '${earlierValue}' and '${value}'. Use one value per request.`,
      )
    }
    values.set(name, value)
  }
  const unknown = [...values.keys()].find((name) => !PARAMETERS.includes(name))
  if (unknown !== undefined) {
    const supported = [...PARAMETERS, ...Object.keys(ALIASES)].join(', ')
    return invalid(`'${unknown}' is not supported. Supported parameters: ${supported}.`)
  }
  const text = (name: string) => values.get(name) || undefined
  const sort = SORTS.find((each) => each === text('sort'))
  if (sort !== text('sort')) return invalid(`'sort' must be one of ${SORTS.join(', ')}.`)
  const defaultDirection = sort === 'version' ? 'desc' : 'asc'
  const direction = text('direction')?.toLowerCase() ?? defaultDirection
  if (!/^(?:asc|desc)$/.test(direction)) return invalid("'direction' must be asc or desc.")
  const sha1 = text('sha1')
  if (sha1 && !/^[0-9a-f]{40}$/i.test(sha1)) return invalid('A SHA-1 must have 40 hex digits.')
  const sha256 = text('sha256')
  if (sha256 && !/^[0-9a-f]{64}$/i.test(sha256)) {
    return invalid('A SHA-256 must have 64 hex digits.')
  }
  const prerelease = text('prerelease')
  const words = (text('q') ?? '').toLowerCase().match(/[^\s*:"]+/g) ?? []
  return ok({
    repository: text('repository'),
    words: words.slice(0, WORDS_MAX),
    groupId: text('group') ?? '*',
    artifactId: text('name') ?? '*',
    version: text('version') ?? '*',
    baseVersion: text('maven.baseVersion') ?? '*',
    extension: text('maven.extension') ?? '*',
    classifier: values.get('maven.classifier'),
    isSnapshot: prerelease === undefined ? undefined : prerelease === 'true',
    checksums: [sha1, sha256].flatMap((hex) => hex?.toLowerCase() ?? []),
    ...chooseFormats(parameters, values),
    sort,
    isDescending: sort !== undefined && direction === 'desc',
    continuationToken: text('continuationToken'),
  })
}

/**
 * Chooses a Maven search, a raw search, or both. Aether's repositories have no format, so without
 * the `format` parameter the other parameters decide.
 */
function chooseFormats(
  parameters: readonly (readonly [string, string])[],
  values: ReadonlyMap<string, string>,
): Pick<NexusQuery, 'isMaven' | 'rawFiles'> {
  const format = values.get('format') || undefined
  const isMaven = /^maven2?$/.test(format ?? 'maven2')
  const needsCoordinates = parameters.some(([name, value]) => COORDINATE.test(name) && value !== '')
  const allowsRaw = format === undefined || format === 'raw'
  if (needsCoordinates || !allowsRaw) return { isMaven, rawFiles: 'none' }
  const group = values.get('group') ?? ''
  const name = values.get('name') ?? ''
  const isPath = format === 'raw' || `${group}${name}`.includes('/')
  if (isPath) return { isMaven: false, rawFiles: 'all' }
  return { isMaven, rawFiles: FILE_NAME.test(name) ? 'all' : 'outside-layout' }
}

/** The parameters that no raw file matches. */
const COORDINATE = /^(?:version$|prerelease$|maven\.)/

/**
 * Matches a name that ends in an extension, such as `*.zip`. Such a name is searched inside Maven's
 * layout too, because a raw file's path can match that layout: `tools/cli/1.0/cli-1.0.zip`.
 */
const FILE_NAME = /\.\w+$/
