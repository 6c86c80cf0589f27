/** Guesses which versions could repair failing references. `advice.ts` tries them. */

import { fileOf } from '../../dependencies/dependency.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import { formatGa, type Gav } from '../../model/coordinates.ts'
import { isSameOrganisation } from '../../model/organisation.ts'
import { compareVersions } from '../../model/version.ts'
import { slashed } from '../classes/declarations.ts'
import { hashOf } from '../linking/class-index.ts'
import type { PathJar } from './class-paths.ts'
import type { ReadJar } from './jar-indexes.ts'
import type { Failure } from './observations.ts'
import { findJar, versionOf } from './path-planner.ts'
import { counterpartOf, type Outcome, type Trial } from './upgrade-trial.ts'

/** Limit on the optional dependencies that are fetched to look for a jar's absent classes. */
const ABSENT_CANDIDATES_MAX = 3

export async function propose(trial: Trial, outcome: Outcome, failures: readonly Failure[]) {
  const proposed: Gav[] = []
  for (const [jar, own] of Map.groupBy(failures, ({ jar }) => jar)) {
    proposed.push(...(await proposeFor(trial, outcome, jar, own)))
  }
  return proposed
}

async function proposeFor(trial: Trial, outcome: Outcome, jar: PathJar, failures: Failure[]) {
  const dropped = findDropped(outcome, classNamesIn(failures))
  const isLibrary = outcome.after.some((it) => it === jar)
  if (!isLibrary || jar.gav === undefined) return dropped
  const wanted = await findWanted(trial, outcome, jar.gav, failures)
  if (wanted.length > 0) return [...wanted, ...dropped]
  const matching = matchSibling(jar.gav, outcome, classNamesIn(failures))
  const isAvailable = matching !== undefined && (await read(trial, matching)) !== undefined
  return isAvailable ? [matching] : dropped
}

/** Finds the libraries that had the classes, and that the upgrade takes away. */
function findDropped({ before, after }: Outcome, classNames: readonly string[]): Gav[] {
  const dropped = before.filter((it) => hasAny(it, classNames) && !counterpartOf(it, after))
  return dropped.flatMap(({ gav }) => gav ?? [])
}

/** Finds the libraries that a jar was built with, and that are older here, or absent. */
async function findWanted(trial: Trial, { after }: Outcome, library: Gav, failures: Failure[]) {
  const candidates = await builtWith(trial, library)
  const classNames = classNamesIn(failures)
  const missing = classNames.filter((name) => !after.some((it) => hasAny(it, [name])))
  const newer = candidates.filter((it) => {
    const present = findJar(after, it)
    return present && compareVersions(it.version, versionOf(present) ?? '') > 0
  })
  const absent = candidates
    .filter((it) => missing.length > 0 && !findJar(after, it))
    .sort((a, b) => likenessOf(b, missing) - likenessOf(a, missing))
  const wanted: Gav[] = []
  let unexplained = classNames
  for (const candidate of [...newer, ...absent.slice(0, ABSENT_CANDIDATES_MAX)]) {
    const found = unexplained.length > 0 && (await read(trial, candidate))
    if (!found || !hasAny(found, unexplained)) continue
    wanted.push(candidate)
    unexplained = unexplained.filter((name) => !hasAny(found, [name]))
  }
  // A reference to an inherited member names the subclass, and not the library that lacks it.
  const mayBeInherited = failures.some(({ reference }) => reference.isMissing && reference.member)
  return wanted.length === 0 && mayBeInherited ? newer : wanted
}

/** Lists a library's jars at any depth, and its own optional and provided ones. */
async function builtWith({ resolutions }: Trial, library: Gav) {
  const { dependencies } = await resolutions.declaredBy(library)
  const direct = dependencies.filter(({ scope }) => scope !== 'test').map(fileOf)
  const { jars } = await resolutions.resolveAlone([library])
  const all = new Map([...direct, ...jars.values()].map((it) => [formatGa(it), it]))
  return [...all.values()].filter(
    (it) => isValidGav(it) && it.extension === 'jar' && !it.classifier,
  )
}

/** Returns a module in the version to which the upgrade raises the sibling that it fails on. */
function matchSibling(module: Gav, { before, after }: Outcome, classNames: readonly string[]) {
  const sibling = before.find((it) => isSibling(module, it) && hasAny(it, classNames))
  const upgraded = sibling && counterpartOf(sibling, after)
  // Modules cannot follow a local jar, whose version is not released.
  if (upgraded === undefined || upgraded.classes !== undefined) return undefined
  const version = versionOf(upgraded)
  if (version === undefined || compareVersions(version, module.version) <= 0) return undefined
  return { ...module, version }
}

/** Modules of one project share their organisation and their version. */
function isSibling(module: Gav, { gav: other }: PathJar): boolean {
  if (other === undefined || other.artifactId === module.artifactId) return false
  return isSameOrganisation(other.groupId, module.groupId) && other.version === module.version
}

function classNamesIn(failures: readonly Failure[]): string[] {
  return [...new Set(failures.map(({ reference }) => reference.className))]
}

async function read({ indexes, planner }: Trial, gav: Gav): Promise<ReadJar | undefined> {
  return (await indexes.readAll([await planner.jarOf(gav)])).jars[0]
}

function hasAny({ index }: ReadJar, classNames: readonly string[]): boolean {
  return classNames.some((name) => index.byName.has(hashOf(slashed(name))))
}

/** Returns the share of the words in a library's name that occur in the class names. */
function likenessOf(library: Gav, classNames: readonly string[]): number {
  const words = formatGa(library).split(/\W/)
  return (
    words.filter((word) => classNames.some((name) => name.includes(word))).length / words.length
  )
}
