/** Looks for removed classes in the dependencies that every user of the new version gets. */
import type { ClassOutline } from '../../api-types/compare.ts'
import { isSameArtifact } from '../advisories/contents/names.ts'
import { type Dependency, fileOf, isExcluded } from '../dependencies/dependency.ts'
import { isValidGav } from '../dependencies/pom-source.ts'
import { formatGav } from '../model/coordinates.ts'
import { blockOnFile, fileOfKind } from '../read/stored-versions.ts'
import { orRefusal } from '../store/read-failure.ts'
import type { Sides } from './choose-sides.ts'
import { isApiClass, supertypesOf } from './classes/declarations.ts'
import type { Classes } from './classes/hierarchy.ts'
import { readClasses } from './classes/jar-classes.ts'
import type { Pause } from './classes/steps.ts'
import { effectivePoms } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

type Context = Sides & { readonly files: VisibleFiles; readonly pause: Pause }

/** The nearest dependencies are searched first, and classes do not move far. */
const DEPENDENCIES_MAX = 100

/** Adds the classes that have moved to `now`, and new supertypes, to which members may have moved. */
export async function withMovedClasses(context: Context, before: Classes, now: Classes) {
  const after = new Map(now)
  const oldSupertypes = new Set([...before.values()].flatMap(supertypesOf))
  const wanted = new Set([...before.values()].filter(isApiClass).map(({ name }) => name))
  const add = (type: ClassOutline) => {
    after.set(type.name, type)
    for (const name of supertypesOf(type)) {
      const isNew = !oldSupertypes.has(name) && !name.startsWith('java/')
      if (isNew || before.has(name)) wanted.add(name)
    }
  }
  for (const type of now.values()) if (before.has(type.name)) add(type)
  const missing = () => [...wanted].filter((name) => !after.has(name))

  const moved: { library: string; classes: number }[] = []
  const unread: string[] = []
  for await (const dependency of missing().length > 0 ? dependenciesOf(context) : []) {
    const library = formatGav(dependency)
    const found = await orRefusal(classesOf(context, dependency, missing()))
    if (!found.ok) {
      unread.push(library)
      continue
    }
    let classes = 0
    for (const name of before.keys()) if (found.value.has(name)) wanted.add(name)
    for (const name of wanted) {
      const type = after.has(name) ? undefined : found.value.get(name)
      if (type === undefined) continue
      // A supertype in a dependency is not the library's API, though what it passes on is.
      add(before.has(name) ? type : { ...type, isInternal: true })
      if (isApiClass(before.get(name))) classes++
    }
    if (classes > 0) moved.push({ library, classes })
    if (missing().length === 0) break
  }
  return { after, moved, unread }
}

/**
 * Yields the required dependencies, nearest first. A local jar may lack its POM, or have a parent
 * that is not released yet. The old version's POM then fills in.
 */
async function* dependenciesOf(context: Context): AsyncGenerator<Dependency> {
  const { from, to, siblings, files, artifact } = context
  const declaredBy = async (pom: ReturnType<typeof to.pom>) => {
    const read = await orRefusal(pom)
    return read.ok ? read.value?.dependencies : undefined
  }
  const old = to.origin === 'local' ? ((await declaredBy(from.pom())) ?? []) : []
  const pending = ((await declaredBy(to.pom())) ?? old).map((it) =>
    isValidGav(it) ? it : (old.find((other) => isSameArtifact(it, other)) ?? it),
  )
  const seen = new Set([artifact])
  for (const dependency of pending) {
    const { groupId, artifactId, scope, isOptional, exclusions } = dependency
    const name = `${groupId}:${artifactId}`
    if (seen.has(name) || isOptional || !['', 'compile', 'runtime'].includes(scope)) continue
    if (seen.add(name).size > DEPENDENCIES_MAX) return
    const sibling = siblings.get(name)
    const version = sibling?.version ?? dependency.version
    if (fileOf(dependency).extension === 'jar') yield { ...dependency, version }
    const pom = sibling?.pom() ?? effectivePoms(files, mayFetch(context, dependency)).of(dependency)
    for (const next of (await declaredBy(pom)) ?? []) {
      if (isExcluded(next, exclusions)) continue
      pending.push({ ...next, exclusions: exclusions.concat(next.exclusions) })
    }
  }
}

/** A proxy fetches only the other modules of an upstream's library. */
function mayFetch({ to, artifact }: Context, { groupId }: Dependency): boolean {
  return to.origin === 'proxied' && artifact.startsWith(`${groupId}:`)
}

/** Reads a dependency's classes, unless its directory shows that it has none of `wanted`. */
async function classesOf(context: Context, dependency: Dependency, wanted: readonly string[]) {
  const sibling = context.siblings.get(`${dependency.groupId}:${dependency.artifactId}`)
  if (sibling !== undefined) return (await sibling.classes()).classes
  await context.pause()
  const files = context.files.everywhere()
  const coordinates = fileOf(dependency)
  const allowed = (await files.stored(dependency)).filter(
    (it) => !blockOnFile(files.parts.policy, it),
  )
  const file = mayFetch(context, dependency)
    ? await files.find(coordinates)
    : fileOfKind(allowed, 'jar', coordinates.classifier)
  const jar = await files.open(file ?? fail('not-found', 'The jar is not stored.'))
  if (!wanted.some((name) => jar.entries.has(`${name}.class`)))
    return new Map<string, ClassOutline>()
  const read = await readClasses(jar, context.pause)
  return read.ok ? read.value.classes : fail('invalid', `The jar ${read.error}.`)
}
