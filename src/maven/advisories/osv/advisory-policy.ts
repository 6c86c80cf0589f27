/**
 * Denies downloads of code that has advisories, in proxy repositories with the `refuse` setting.
 */
import type { Finding, Severity } from '../../../api-types/advisories.ts'
import { commonName, isAtLeast, SEVERITIES } from '../../../api-types/advisories-text.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { compareVersions } from '../../model/version.ts'
import { versionOfFile, withSbtAlias } from '../../model/version-membership.ts'
import { proxiesOf, type Repositories, type Repository } from '../../repositories/repository.ts'
import type { AdvisoryStore } from './advisory-store.ts'
import type { Matcher } from './matcher.ts'

/**
 * Extensions of metadata files, which stay available. Builds also read them for versions that lose
 * a version conflict, and whose code never runs.
 */
const METADATA_EXTENSIONS: ReadonlySet<string> = new Set(['pom', 'module', 'json', 'xml'])
const DOCUMENTATION_CLASSIFIERS: ReadonlySet<string | undefined> = new Set(['sources', 'javadoc'])

/**
 * Matches metadata, documentation, signatures and pages among the files outside the Maven layout.
 */
const NON_CODE_PATH = /(?:\.(?:pom|module|json|xml|asc|sigstore|html?)|-(?:sources|javadoc)\.\w+)$/

/** Maximum number of advisories named in one error. */
const ADVISORIES_SHOWN = 5

/**
 * Iteration limit of the search for a fixed version. Each step gets past at least one advisory, and
 * no library has had this many in a row.
 */
const FIX_STEPS_MAX = 100

const LOADING: Refusal = {
  kind: 'unavailable',
  detail:
    'This repository denies downloads based on security advisories, ' +
    'and this node has not loaded the advisories yet. Try again. If the problem persists: ' +
    'aether advisories status',
}

export class AdvisoryPolicy {
  readonly #repositories: Repositories
  readonly #advisories: Pick<AdvisoryStore, 'matcher'>

  constructor(repositories: Repositories, advisories: Pick<AdvisoryStore, 'matcher'>) {
    this.#repositories = repositories
    this.#advisories = advisories
  }

  /** Returns the reason why the repository denies a file, if it does. Uses only data in memory. */
  check(repository: string, layout: LayoutPath): Refusal | undefined {
    const settings = this.#repositories.settings[repository]
    const threshold = settings?.type === 'proxy' ? thresholdOf(settings.refuse) : undefined
    if (threshold === undefined) return undefined
    const { matcher } = this.#advisories
    for (const library of librariesWithCodeIn(layout)) {
      if (matcher === undefined) return LOADING
      const findings = blockingFindings(matcher, library, threshold)
      if (findings.length === 0) continue
      const fixedIn = nextAllowedVersion(matcher, library, threshold)
      return blockedError(repository, library, findings, fixedIn)
    }
    return undefined
  }

  /**
   * Returns an error if all proxies of the repository deny the file, so that it is not fetched at
   * all.
   */
  checkBeforeFetch(repository: Repository, layout: LayoutPath): Refusal | undefined {
    const refusals = proxiesOf(repository).map(({ name }) => this.check(name, layout))
    return refusals.includes(undefined) ? undefined : refusals[0]
  }
}

/** Returns the lowest severity in the `refuse` setting. Each severity includes all higher ones. */
export function thresholdOf(refuse: readonly string[] | undefined): Severity | undefined {
  return refuse && SEVERITIES.findLast((severity) => refuse.includes(severity))
}

/**
 * Returns the findings that block a version, worst first. An exemption never covers malicious code.
 */
export function blockingFindings(matcher: Matcher, library: Gav, threshold: Severity): Finding[] {
  return openFindings(matcher, library, matcher.isExempt(library) ? 'malicious' : threshold)
}

/** Returns the findings of at least this severity that are not dismissed. */
function openFindings(matcher: Matcher, library: Gav, threshold: Severity): Finding[] {
  return matcher
    .findings([library])
    .filter(({ advisory, dismissal }) => !dismissal && isAtLeast(advisory.severity, threshold))
}

/**
 * Follows the fixed versions upwards from the library's version, and returns the first version
 * without an open finding of at least this severity. Returns undefined if a finding has no fix.
 */
export function nextAllowedVersion(
  matcher: Matcher,
  library: Gav,
  threshold: Severity,
): string | undefined {
  let { version } = library
  for (let step = 0; step < FIX_STEPS_MAX; step++) {
    const findings = openFindings(matcher, { ...library, version }, threshold)
    if (findings.length === 0) return version
    const fixes = findings.flatMap(({ fixedIn }) => fixedIn ?? [])
    const highestFix = fixes.sort(compareVersions).at(-1)
    const hasUnfixedFinding = fixes.length < findings.length
    if (highestFix === undefined || hasUnfixedFinding) return undefined
    version = highestFix
  }
  return undefined
}

/**
 * Returns the coordinates of the file's version, with its sbt alias, or none if the file has no
 * code.
 */
function librariesWithCodeIn(layout: LayoutPath): readonly Gav[] {
  const owner = isCode(layout) ? versionOfFile(layout) : undefined
  if (owner === undefined) return []
  return withSbtAlias({ ...idsOf(owner.artifactDirectory), version: owner.version })
}

function isCode(layout: LayoutPath): boolean {
  if (layout.kind !== 'artifact') return layout.kind === 'other' && !NON_CODE_PATH.test(layout.path)
  const { coordinates, signatureOf } = layout
  if (signatureOf !== undefined) return false
  return (
    !METADATA_EXTENSIONS.has(coordinates.extension) &&
    !DOCUMENTATION_CLASSIFIERS.has(coordinates.classifier)
  )
}

function blockedError(
  repository: string,
  library: Gav,
  findings: readonly Finding[],
  fixedIn: string | undefined,
): Refusal {
  const names = findings.map(({ advisory }) => `${commonName(advisory)} (${advisory.severity})`)
  const shown = names.slice(0, ADVISORIES_SHOWN)
  if (names.length > shown.length) shown.push(`${names.length - shown.length} more`)
  const fix = fixedIn === undefined ? 'no fixed version is known' : `fixed in ${fixedIn}`
  const others = names.length > 1 ? ` and ${names.length - 1} more` : ''
  const name = formatGav(library)
  const worst = findings[0]?.advisory
  const exceptionCommand =
    worst?.severity === 'malicious'
      ? `aether advisories dismiss ${shellWord(commonName(worst))} --for ${shellWord(name)}`
      : `aether advisories exempt ${shellWord(name)}`
  return {
    kind: 'blocked',
    detail:
      `'${repository}' rejects ${name} because of ${shown.join(', ')}; ${fix}. ` +
      `An administrator can make an exception: ${exceptionCommand} --reason <why> --until 30d`,
    summary: `${names[0]}${others}, ${fix}`,
  }
}
