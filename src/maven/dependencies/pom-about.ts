import type { Licence, PomMetadata } from '../../bundle-format/index.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'
import { licencesOf, parentOf, tryReadPom } from '../model/pom.ts'
import { spdxOf } from '../model/spdx.ts'
import { textOf } from '../model/xml.ts'

/** Depth limit that stops parent cycles. Real parent chains are shorter. */
const PARENTS_MAX = 20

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
  const pom = tryReadPom(bytes, ['parent', 'description', 'licenses'])
  if (pom === undefined) return undefined
  const licences = licencesOf(pom).map((each): Licence => {
    const [name, url] = [normalizeText(each.name), normalizeText(each.url)]
    return { name, url, spdx: spdxOf(name, url) }
  })
  const declared = parentOf(pom)
  const parent = declared?.groupId && declared.artifactId && declared.version ? declared : undefined
  return { description: normalizeText(textOf(pom, 'description')), licences, parent }
}

function normalizeText(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').slice(0, TEXT_LENGTH_MAX).toWellFormed()
}
