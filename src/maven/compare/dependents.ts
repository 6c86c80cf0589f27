/** Checks the latest release of each direct dependent against the new version of a library. */
import { abbreviateList } from '../../api-types/advisories-text.ts'
import type { Dependent } from '../../api-types/catalog.ts'
import type {
  ApiChanges,
  BrokenReference,
  CheckedDependent,
  Declaration,
} from '../../api-types/compare.ts'
import type { AdminCall } from '../../slice/index.ts'
import { formatGav } from '../model/coordinates.ts'
import { isSnapshot } from '../model/version.ts'
import { fileOfKind, latestOf } from '../read/stored-versions.ts'
import { listDependents } from '../search/details/dependents.ts'
import { orRefusal, orThrow } from '../store/read-failure.ts'
import { dotted } from './classes/declarations.ts'
import type { Classes } from './classes/hierarchy.ts'
import type { JarClasses } from './classes/jar-classes.ts'
import { findBrokenReferences } from './classes/linkage.ts'
import { FirstItems, type Pause, runSteps } from './classes/steps.ts'
import { readStoredClasses, type Side } from './side.ts'
import { VisibleFiles } from './visible-files.ts'

type Context = Pick<AdminCall, 'progress'> & {
  readonly files: VisibleFiles
  readonly pause: Pause
  readonly artifact: string
  readonly from: Side
  readonly before: Classes
  readonly after: Classes
  readonly api: ApiChanges
  readonly notChecked: string[]
}

type Outcome = Omit<CheckedDependent, 'dependent' | 'requires'>

/** Each dependent costs a read of its jar, so this many take about a minute. */
const DEPENDENTS_MAX = 1_000

/** References listed for each dependent, which is enough to judge the work of an upgrade. */
const REFERENCES_MAX = 50

const STATUS_ORDER = ['affected', 'not-checked', 'unaffected']

export async function checkDependents(context: Context) {
  const { artifact, from, notChecked, progress } = context
  const files = context.files.everywhere()
  const request = { artifact, limit: DEPENDENTS_MAX }
  const listed = orThrow(await listDependents(files.parts.search, files.scope, request))
  const byArtifact = Map.groupBy(listed.dependents, (it) => `${it.groupId}:${it.artifactId}`)
  const releases: CheckedDependent[] = []
  const unreleased: string[] = []
  for (const [done, [name, copies]] of [...byArtifact].entries()) {
    progress({ message: 'checking dependents', done, total: byArtifact.size })
    const dependent = await findLatestRelease(files, copies)
    if (dependent === undefined) {
      if (copies.some(({ version }) => isSnapshot(version))) unreleased.push(name)
      continue
    }
    const pom = fileOfKind(await files.stored(dependent), 'pom')
    if (pom?.stored.record.packaging === 'pom') continue
    const checked = await orRefusal(checkDependent(context, dependent))
    const outcome: Outcome = checked.ok
      ? checked.value
      : { status: 'not-checked', references: [], totalReferences: 0, problem: checked.error.detail }
    releases.push({ dependent: formatGav(dependent), requires: dependent.requires, ...outcome })
  }

  if (unreleased.length > 0) {
    notChecked.push(`Dependents in SNAPSHOT versions only: ${abbreviateList(unreleased)}.`)
  }
  if (listed.isIndexing) notChecked.push('Dependents that are still being indexed.')
  if (listed.next !== undefined) notChecked.push(`Dependents after the first ${DEPENDENTS_MAX}.`)
  if (!files.scope.principal.may('read')) {
    notChecked.push('Any dependents that you do not have permission to read.')
  }
  if (releases.some(({ requires }) => requires !== from.label)) {
    notChecked.push(
      `What already breaks with ${from.label}, in dependents that use another version.`,
    )
  }
  notChecked.push("Uses through other libraries, and the dependents' older releases and tests.")
  releases.sort((a, b) => STATUS_ORDER.indexOf(a.status) - STATUS_ORDER.indexOf(b.status))
  const areAllListed = !listed.isIndexing && listed.next === undefined
  const isComplete = areAllListed && releases.every(({ status }) => status !== 'not-checked')
  return { releases, isComplete }
}

/**
 * Picks an artifact's latest release from the latest versions in each repository. Returns undefined
 * if a newer release elsewhere has dropped the dependency.
 */
async function findLatestRelease(files: VisibleFiles, copies: readonly Dependent[]) {
  const releases = copies.filter(({ version }) => !isSnapshot(version))
  const [first] = releases
  if (first === undefined) return undefined
  const latest = latestOf([...(await files.versions(first)), ...releases.map((it) => it.version)])
  return releases.find(({ version }) => version === latest)
}

async function checkDependent(context: Context, dependent: Dependent): Promise<Outcome> {
  const { files, before, after, api, pause } = context
  await pause()
  const repository = new VisibleFiles(files.parts, files.scope.principal, dependent.repository)
  const jar = await readStoredClasses(repository, dependent, 'code', pause)
  const certain = new FirstItems<BrokenReference>(REFERENCES_MAX)
  const uncertain = new FirstItems<BrokenReference>(REFERENCES_MAX)
  await runSteps(findBrokenReferences(jar, before, after), pause, (reference) => {
    const list = reference.unlessInheritedFrom === undefined ? certain : uncertain
    list.add(reference)
  })
  const references = [...certain.items, ...uncertain.items]
    .slice(0, REFERENCES_MAX)
    .map((reference) => withDetail(api, reference))
  const found = { references, totalReferences: certain.total + uncertain.total }
  if (certain.total > 0) return { ...found, status: 'affected' }
  const problem =
    uncertain.total > 0
      ? 'The result depends on a supertype outside the jars.'
      : findDoubt(api, jar)
  return { ...found, status: problem ? 'not-checked' : 'unaffected', problem }
}

/** Adds the member's new signature or visibility, which the linker does not look for. */
function withDetail({ breaking }: ApiChanges, reference: BrokenReference): BrokenReference {
  const isSame = ({ className, memberId }: Declaration) =>
    className === reference.className && memberId === reference.memberId
  const change = reference.memberId === undefined ? undefined : breaking.find(isSame)
  return change ? { ...reference, kind: change.kind, detail: change.detail } : reference
}

/**
 * Says why a dependent may break although all its references link. Finding an assignment to a lost
 * supertype would take the JVM's verifier.
 */
function findDoubt(api: ApiChanges, jar: JarClasses): string | undefined {
  const changes = [...api.breaking, ...api.uncertain]
  if (changes.length < api.totalBreaking + api.totalUncertain)
    return 'The library has too many changes.'
  const mentioned = new Set(Array.from(jar.mentioned, dotted))
  const lost = changes.find((it) => it.kind === 'supertype-removed' && mentioned.has(it.className))
  if (lost) return `It uses ${lost.className}, and may break if it treats that as a ${lost.detail}.`
  return jar.isMultiRelease ? 'Its classes in META-INF/versions were not read.' : undefined
}
