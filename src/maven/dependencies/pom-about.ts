import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import type { Licence, PomMetadata } from '../../bundle-format/index.ts'
import { formatGav } from '../model/coordinates.ts'
import { spdxOf } from '../model/spdx.ts'
import { childrenOf, parseXml, textOf } from '../model/xml.ts'

/** Depth limit that stops parent cycles. Real parent chains are shorter. */
const PARENTS_MAX = 20

type Gav = { readonly groupId: string; readonly artifactId: string; readonly version: string }

type PomInfo = PomMetadata & { readonly parent: Gav | undefined }

/**
 * Reads an artifact's description and licences from its POMs. Licences are often declared only in a
 * parent.
 */
export class PomAbout {
  readonly #readPom: (gav: Gav) => Promise<Uint8Array | undefined>
  readonly #cache = new Map<string, Promise<PomInfo | undefined>>()

  /** `readPom` returns a version's POM, or undefined if it is not available. */
  constructor(readPom: (gav: Gav) => Promise<Uint8Array | undefined>) {
    this.#readPom = readPom
  }

  async of(gav: Gav): Promise<PomMetadata> {
    const own = await this.#readInfo(gav)
    let current = own
    for (let depth = 0; depth < PARENTS_MAX; depth++) {
      if (current?.parent === undefined || current.licences.length > 0) break
      current = await this.#readInfo(current.parent)
    }
    return { description: own?.description, licences: current?.licences ?? [] }
  }

  #readInfo(gav: Gav): Promise<PomInfo | undefined> {
    const key = formatGav(gav)
    let info = this.#cache.get(key)
    if (info === undefined) {
      info = this.#readPom(gav).then((bytes) => bytes && parsePomInfo(bytes))
      this.#cache.set(key, info)
    }
    return info
  }
}

/** Length at which a description, licence name or licence URL is truncated. */
const TEXT_LENGTH_MAX = 300

function parsePomInfo(bytes: Uint8Array): PomInfo | undefined {
  const children = ['parent', 'description', 'licenses']
  const pom = parseXml(bytes, { root: 'project', bytesMax: POM_BYTES_MAX, children })
  if (!pom.ok) return undefined
  const [list] = childrenOf(pom.value, 'licenses')
  const licences = childrenOf(list, 'license').map((each): Licence => {
    const [name, url] = [normalizeText(textOf(each, 'name')), normalizeText(textOf(each, 'url'))]
    return { name, url, spdx: spdxOf(name, url) }
  })
  const [parent] = childrenOf(pom.value, 'parent')
  const [groupId, artifactId, version] = ['groupId', 'artifactId', 'version'].map((name) =>
    textOf(parent, name),
  )
  return {
    description: normalizeText(textOf(pom.value, 'description')),
    licences,
    parent: groupId && artifactId && version ? { groupId, artifactId, version } : undefined,
  }
}

function normalizeText(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').slice(0, TEXT_LENGTH_MAX).toWellFormed()
}
