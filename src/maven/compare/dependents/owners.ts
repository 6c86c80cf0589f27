/** Decides whose code a jar or class on a dependent's class path is. */

import { isSameArtifact, parseFileName } from '../../advisories/contents/names.ts'
import { isOwnPackage } from '../../advisories/contents/packages.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { rootOf } from '../../model/name-root.ts'
import { dotted } from '../classes/declarations.ts'
import { hashOf } from '../linking/class-index.ts'
import type { PathJar } from './class-paths.ts'
import type { ReadPath } from './jar-indexes.ts'

export type Owner =
  | { readonly kind: 'own'; readonly library?: undefined }
  | { readonly kind: 'company' | 'third-party'; readonly library: string }

export function isJarOf(library: Ids, { gav, name }: PathJar): boolean {
  return gav ? isSameArtifact(gav, library) : parseFileName(name)?.artifactId === library.artifactId
}

export class Owners {
  readonly #organisation: string
  readonly #own: readonly PathJar[]
  readonly #libraries: ReadPath

  constructor(dependent: Ids, own: readonly PathJar[], libraries: ReadPath) {
    this.#organisation = rootOf(dependent.groupId)
    this.#own = own
    this.#libraries = libraries
  }

  /** A library is the company's if it is hosted, or named after the dependent's organisation. */
  ofJar(jar: PathJar): Owner {
    if (this.#own.includes(jar)) return { kind: 'own' }
    const isCompany = jar.isHosted || this.#isCompanyName(jar.gav?.groupId ?? '')
    return { kind: isCompany ? 'company' : 'third-party', library: jar.name }
  }

  /**
   * A class that was shaded into the company's jar still belongs to the library that it is from.
   * It has no owner if that library is not among the `remaining` jars.
   */
  ofClass(name: string, jar: PathJar, remaining: readonly PathJar[]): Owner | undefined {
    const holder = this.ofJar(jar)
    const isCompanyClass = this.#isCompanyName(dotted(name))
    if (holder.kind === 'third-party') {
      // A module that is built into a fat jar, and never deployed, may have no coordinates.
      return isCompanyClass && !jar.gav ? { ...holder, kind: 'company' } : holder
    }
    const origin = this.#originOf(name, jar, isCompanyClass)
    const isRead = origin !== undefined && !this.#libraries.unread.has(origin)
    if (isRead && !remaining.some(({ key }) => key === origin.key)) return undefined
    const owner = origin ? this.ofJar(origin) : holder
    if (owner.kind === 'third-party' && isCompanyClass) return holder
    // Of two company libraries with the same class, either may be the original.
    return owner.kind === holder.kind ? holder : owner
  }

  /** Finds another library that has the class, or that is named like it if its jar is missing. */
  #originOf(name: string, holder: PathJar, isCompanyClass: boolean): PathJar | undefined {
    const { jars, unread } = this.#libraries
    const hash = hashOf(name)
    const origin = jars.find(({ key, index }) => key !== holder.key && index.byName.has(hash))
    const isShading = [...jars, ...unread.keys()].some(({ isShaded }) => isShaded)
    if (origin || isCompanyClass || !isShading) return origin
    const missing = [...unread.keys()].filter((jar) => this.ofJar(jar).kind === 'third-party')
    return missing.find(({ gav }) => gav && isOwnPackage(gav, dotted(name)))
  }

  #isCompanyName(name: string): boolean {
    return rootOf(name) === this.#organisation
  }
}
