import type { About, Licence } from '../../bundle-format/index.ts'
import { POM_BYTES_MAX } from '../model/pom.ts'
import { spdxOf } from '../model/spdx.ts'
import { childrenOf, parseXml, textOf } from '../model/xml.ts'

/** Deeper than any chain of parents; one that names itself ends here. */
const PARENTS_MAX = 20

type Gav = { readonly groupId: string; readonly artifactId: string; readonly version: string }

type Read = About & { readonly parent: Gav | undefined }

/** Describes an artifact from its POMs. A licence is often only in a parent. */
export class PomAbout {
  readonly #pomOf: (gav: Gav) => Promise<Uint8Array | undefined>
  readonly #read = new Map<string, Promise<Read | undefined>>()

  /** `pomOf` gives the POM of a version, if it is here. */
  constructor(pomOf: (gav: Gav) => Promise<Uint8Array | undefined>) {
    this.#pomOf = pomOf
  }

  async of(gav: Gav): Promise<About> {
    const own = await this.#about(gav)
    let read = own
    for (let depth = 0; depth < PARENTS_MAX && read?.licences.length === 0; depth++) {
      if (read.parent === undefined) break
      read = await this.#about(read.parent)
    }
    return { description: own?.description, licences: read?.licences ?? [] }
  }

  #about(gav: Gav): Promise<Read | undefined> {
    const key = `${gav.groupId}:${gav.artifactId}:${gav.version}`
    let known = this.#read.get(key)
    if (known === undefined) {
      known = this.#pomOf(gav).then((bytes) => bytes && readAbout(bytes))
      this.#read.set(key, known)
    }
    return known
  }
}

const PROSE_LENGTH_MAX = 300

function readAbout(bytes: Uint8Array): Read | undefined {
  const children = ['parent', 'description', 'licenses']
  const pom = parseXml(bytes, { root: 'project', bytesMax: POM_BYTES_MAX, children })
  if (!pom.ok) return undefined
  const [list] = childrenOf(pom.value, 'licenses')
  const licences = childrenOf(list, 'license').map((each): Licence => {
    const [name, url] = [prose(textOf(each, 'name')), prose(textOf(each, 'url'))]
    return { name, url, spdx: spdxOf(name, url) }
  })
  const [parent] = childrenOf(pom.value, 'parent')
  const [groupId, artifactId, version] = ['groupId', 'artifactId', 'version'].map((name) =>
    textOf(parent, name),
  )
  return {
    description: prose(textOf(pom.value, 'description')),
    licences,
    parent: groupId && artifactId && version ? { groupId, artifactId, version } : undefined,
  }
}

function prose(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').slice(0, PROSE_LENGTH_MAX).toWellFormed()
}
