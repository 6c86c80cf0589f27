/** The admin method that resolves a version's dependency tree, and marks its findings. */
import {
  type DependencyTree,
  getDependencyTree,
  type TreeEntry,
} from '../../../api-types/dependency-tree.ts'
import { assert } from '../../../base/assert.ts'
import type { Pace } from '../../../base/pace.ts'
import { err } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { type AdminCall, type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { resolveTree } from '../../dependencies/dependency-tree.ts'
import type { DescriptorSource } from '../../dependencies/descriptors.ts'
import { isValidGav, type PomSource } from '../../dependencies/pom-source.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { listVerboseTree } from '../../dependencies/verbose-tree.ts'
import { readVersionOrigins } from '../../dependencies/version-origins.ts'
import { refusal } from '../../model/refusal.ts'
import { scopeOf } from '../../policy/access/scope.ts'
import { blockOnVersion, fileOfKind, isBuiltByMaven4 } from '../../read/stored-versions.ts'
import { findVersion } from '../../search/details/artifact-details.ts'
import { orRefusal, orThrow, ReadFailure } from '../../store/read-failure.ts'
import { NOT_HERE } from '../contents/analysis.ts'
import { type LibraryParts, StoredLibraries } from '../contents/stored-libraries.ts'
import { isOpen } from '../findings/checked.ts'
import type { AdvisoryStore } from '../osv/advisory-store.ts'

type Parts = LibraryParts & { readonly advisories: AdvisoryStore; readonly pace: Pace }

/** Limits on trees. Each holds hundreds of parsed POMs, and any reader may request one. */
const CONCURRENT_TREES_MAX = 2
const TREES_WAITING_MAX = 64

/** POMs that a tree reads at a time. Build requests queue behind them. */
const CONCURRENT_READS_MAX = 8

const BUSY = refusal('unavailable', 'Too many dependency trees are being resolved. Try again.')
const CANCELLED = refusal('unavailable', 'The request was cancelled. Try again.')

export function dependencyTreeMethod(parts: () => Parts): AdminMethod {
  const trees = new Semaphore(CONCURRENT_TREES_MAX, TREES_WAITING_MAX)
  return defineAdminMethod(
    getDependencyTree,
    async (input, call) =>
      (await trees.run(() => orRefusal(readTree(parts(), input, call)))) ?? err(BUSY),
  )
}

async function readTree(
  parts: Parts,
  request: { readonly artifact: string; readonly version: string },
  { principal, signal }: AdminCall,
): Promise<DependencyTree> {
  const scope = orThrow(scopeOf(parts.repositories, principal, undefined))
  const found = orThrow(await findVersion(parts.store, scope, request))
  const file = fileOfKind(found.files, 'pom')
  if (file === undefined) return { entries: [], gaps: [`its POM is ${NOT_HERE}`] }
  const origin = scope.members.find(({ name }) => name === file.repository)
  const libraries = new StoredLibraries(parts, { origin, caller: principal })
  const bytes = orThrow(await readDescriptor(parts.store, file))
  const project = bytes && (await libraries.poms.of(found, bytes))
  if (project === undefined) return { entries: [], gaps: ['its POM is damaged or too large'] }

  const pause = async () => {
    if (signal.aborted) throw new ReadFailure(CANCELLED)
    await parts.pace.pause()
  }
  const isMaven4 = isBuiltByMaven4(found.files)
  const conflicts = await resolveTree({ ...project, isMaven4 }, paced(libraries.descriptors, pause))
  if (!conflicts.ok) {
    throw new ReadFailure(refusal('invalid', `The tree cannot be resolved: ${conflicts.error}.`))
  }
  const source: PomSource = { pom: async (gav) => (gav === project ? bytes : libraries.pom(gav)) }
  const originOf = await readVersionOrigins(project, libraries.poms, source)
  const orHidden = principal.may('read') ? '' : ', or you do not have permission to read it'
  const missingPom = `its POM is ${NOT_HERE}${orHidden}`

  const matcher = orThrow(await parts.advisories.current())
  const mark = async (entry: TreeEntry): Promise<TreeEntry> => {
    await pause()
    const files = await libraries.files(entry)
    const open = matcher.findings([entry], found).filter(isOpen)
    const findings = open[0] && { count: open.length, worst: open[0].advisory }
    const blocked = blockOnVersion(parts.policy, files)
    return { ...entry, isHere: files.length > 0, blocked, findings }
  }
  const entries: TreeEntry[] = []
  for (const entry of listVerboseTree(conflicts.value, { project, originOf, missingPom })) {
    const isUsed = entry.omittedFor === undefined && entry.version !== entry.range
    entries.push(isUsed && isValidGav(entry) ? await mark(entry) : entry)
  }
  return {
    entries,
    isMaven4,
    gaps: project.faults.map(({ detail, missing }) => (missing ? detail + orHidden : detail)),
  }
}

/** Spreads the reads of a tree's level over time. `candidatesFor` is the first to read a POM. */
function paced(descriptors: DescriptorSource, pause: () => Promise<void>): DescriptorSource {
  const reads = new Semaphore(CONCURRENT_READS_MAX, Infinity)
  return {
    of: (dependency) => descriptors.of(dependency),
    async candidatesFor(dependency) {
      const found = await reads.run(() => pause().then(() => descriptors.candidatesFor(dependency)))
      assert(found !== undefined, 'a queue without a limit was full')
      return found
    },
  }
}
