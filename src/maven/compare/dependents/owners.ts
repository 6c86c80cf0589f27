/** Decides whose code a jar or class on a dependent's class path is. */
import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { isSameArtifact, organisationOf, parseFileName } from '../../advisories/contents/names.ts'
import { isOwnPackage } from '../../advisories/contents/packages.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { dotted } from '../classes/declarations.ts'
import type { Classes } from '../classes/hierarchy.ts'
import { hashOf } from './class-index.ts'
import type { ClassPath, PathJar } from './class-paths.ts'
import type { IndexedJar } from './path-linker.ts'

/** `replaced` is the library, or a module that is released with it. */
export type Owner =
  | { readonly kind: 'own' | 'replaced'; readonly library?: undefined }
  | { readonly kind: 'company' | 'third-party'; readonly library: string }

type Context = {
  readonly dependent: Ids
  readonly library: Ids
  readonly siblings: ReadonlyMap<string, Classes>
  readonly path: ClassPath
  /** The jars that could be read. */
  readonly jars: ReadonlyMap<PathJar, IndexedJar>
}

export function isJarOf(library: Ids, { gav, name }: PathJar): boolean {
  return gav ? isSameArtifact(gav, library) : parseFileName(name)?.artifactId === library.artifactId
}

export class Owners {
  readonly #context: Context
  readonly #organisation: string

  constructor(context: Context) {
    this.#context = context
    this.#organisation = organisationOf(context.dependent.groupId)
  }

  /** A library is the company's if it is hosted, or named after the dependent's organisation. */
  ofJar(jar: PathJar): Owner {
    const { library, siblings, path } = this.#context
    if (path.own.some((it) => it === jar)) return { kind: 'own' }
    if (isJarOf(library, jar) || siblings.has(libraryOf(jar.name))) return { kind: 'replaced' }
    const isCompany = jar.isHosted || this.#isCompanyName(jar.gav?.groupId ?? '')
    return { kind: isCompany ? 'company' : 'third-party', library: jar.name }
  }

  /** A class that was shaded into the company's jar still belongs to the library that it is from. */
  ofClass(name: string, jar: PathJar): Owner {
    const holder = this.ofJar(jar)
    const isCompanyClass = this.#isCompanyName(dotted(name))
    if (holder.kind === 'third-party') {
      // A module that is built into a fat jar, and never deployed, may have no coordinates.
      return isCompanyClass && !jar.gav ? { ...holder, kind: 'company' } : holder
    }
    const origin = this.#originOf(name, jar, isCompanyClass)
    const owner = origin ? this.ofJar(origin) : holder
    if (owner.kind === 'third-party' && isCompanyClass) return holder
    // Of two company libraries with the same class, either may be the original.
    return owner.kind === holder.kind ? holder : owner
  }

  /** Finds another library that has the class, or that is named like it if its jar is missing. */
  #originOf(name: string, holder: PathJar, isCompanyClass: boolean): PathJar | undefined {
    const { path, jars } = this.#context
    const hash = hashOf(name)
    const others = path.libraries.filter((jar) => jar !== holder)
    const origin = others.find((jar) => jars.get(jar)?.index.byName.has(hash))
    if (origin || isCompanyClass || !others.some(({ isShaded }) => isShaded)) return origin
    const missing = others.filter((jar) => !jars.has(jar) && this.ofJar(jar).kind === 'third-party')
    return missing.find(({ gav }) => gav && isOwnPackage(gav, dotted(name)))
  }

  #isCompanyName(name: string): boolean {
    return organisationOf(name) === this.#organisation
  }
}
