/** Reads what a library's API gets from its dependencies: moved classes, and supertypes. */

import type { ClassOutline } from '../../api-types/compare.ts'
import { formatGa, formatGav, parseGav } from '../model/coordinates.ts'
import { organisationOf } from '../model/organisation.ts'
import type { Sides } from './choose-sides.ts'
import { isApiClass, supertypesOf } from './classes/declarations.ts'
import type { Classes } from './classes/hierarchy.ts'
import { isJdkClass } from './classes/jdk-types.ts'
import type { Pause } from './classes/steps.ts'
import { ClassPaths } from './dependents/class-paths.ts'
import { findDependents } from './dependents/find-dependents.ts'
import { JarIndexes } from './dependents/jar-indexes.ts'
import { ClassReader } from './linking/class-reader.ts'
import { LibraryFiles } from './resolution/library-files.ts'
import { type Choice, Resolutions } from './resolution/resolutions.ts'
import type { Side } from './side.ts'
import type { VisibleFiles } from './visible-files.ts'

type Context = Sides & { readonly files: VisibleFiles; readonly pause: Pause }

/** The nearest dependencies are searched first, and classes do not move far. */
const DEPENDENCIES_MAX = 100

/** Lists the supertypes that are neither in the jar nor in the JDK. */
export function foreignSupertypes(classes: Classes): Set<string> {
  const supertypes = [...classes.values()].flatMap(supertypesOf)
  return new Set(supertypes.filter((name) => !classes.has(name) && !isJdkClass(name)))
}

/**
 * Returns the new version's classes together with those that have moved to its dependencies, and
 * the supertypes that each version inherits from its own. Rejects with `ReadFailure`.
 */
export async function readDependencyClasses(context: Context, oldJar: Classes, newJar: Classes) {
  const resolutions = await resolutionsFor(context)
  const newPath = await openClassPath(context, resolutions, context.to)
  const withMoved = new Map(newJar)
  const counts = new Map<string, number>()
  for (const type of oldJar.values()) {
    const found = isApiClass(type) && !newJar.has(type.name) && (await newPath.find(type.name))
    if (!found) continue
    withMoved.set(type.name, found.outline)
    counts.set(found.library, (counts.get(found.library) ?? 0) + 1)
  }
  const oldPath = await openClassPath(context, resolutions, context.from)
  const oldSupertypes = await supertypesOn(oldPath, oldJar)
  const newSupertypes = await supertypesOn(newPath, withMoved)
  // A supertype that only one side could read is taken to be unchanged.
  const inherited = {
    before: new Map([...newSupertypes, ...oldSupertypes]),
    after: new Map([...oldSupertypes, ...newSupertypes]),
  }
  const moved = Array.from(counts, ([library, classes]) => ({ library, classes }))
  return { withMoved, inherited, moved, unread: newPath.unread }
}

async function resolutionsFor({ artifact, to, files, pause }: Context): Promise<Resolutions> {
  const library = parseGav(artifact)
  const { dependents } = await findDependents(files.everywhere(), library)
  const internal = new Set(dependents.map(({ gav }) => organisationOf(gav.groupId)))
  if (to.origin !== 'proxied') internal.add(organisationOf(library.groupId))
  return new Resolutions(new LibraryFiles(files, pause, (it) => internal.has(it)))
}

/** Resolves the dependencies that every user of a side gets. Their jars are read on demand. */
async function openClassPath(context: Context, resolutions: Resolutions, side: Side) {
  const { artifact, from, to, siblings, files, pause } = context
  const local = side.origin === 'local' ? side : undefined
  const stored = [side, from, to].find(({ origin }) => origin !== 'local')
  const library: Choice = {
    ...parseGav(artifact),
    version: stored?.label ?? '',
    role: 'library',
    local,
  }
  const choices = new Map([[artifact, library]])
  for (const [name, sibling] of side === to ? siblings : []) {
    choices.set(name, { ...parseGav(name), role: 'spare', local: sibling })
  }
  const { jars } = await resolutions.resolveAlone([library], choices)
  const dependencies = [...jars.values()].filter((it) => formatGa(it) !== artifact)
  const paths = new ClassPaths(files, pause)
  const indexes = new JarIndexes(paths, pause)
  const reader = new ClassReader(pause)
  const unread = new Set<string>()
  async function find(name: string) {
    for (const file of dependencies.slice(0, DEPENDENCIES_MAX)) {
      const library = formatGav(file)
      if (unread.has(library)) continue
      const sibling = choices.get(formatGa(file))?.local
      const jar = await (sibling
        ? paths.local(file, sibling)
        : paths.brought(file, resolutions.files, side === to ? 'new' : 'old'))
      const [read] = (await indexes.readAll([jar])).jars
      if (read === undefined) unread.add(library)
      const outline = read && (await reader.outline(read, name))
      if (outline) return { library, outline }
    }
    await pause()
    return undefined
  }
  return { find, unread }
}

async function supertypesOn(path: Awaited<ReturnType<typeof openClassPath>>, classes: Classes) {
  const wanted = foreignSupertypes(classes)
  const found = new Map<string, ClassOutline>()
  for (const name of wanted) {
    const type = isJdkClass(name) ? undefined : (await path.find(name))?.outline
    if (type === undefined) continue
    found.set(name, type)
    for (const supertype of supertypesOf(type)) wanted.add(supertype)
  }
  return found
}
