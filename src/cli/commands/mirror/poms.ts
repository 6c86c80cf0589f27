import { childrenOf, parseXml, textOf, type XmlElement } from '../../../maven/index.ts'

export type Gav = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

/** What a POM needs from others. */
export type Pom = {
  readonly packaging: string
  readonly parent: Gav | undefined
  /** The POMs whose managed versions it imports. */
  readonly imports: readonly Gav[]
  /** The artifact that builds take instead. */
  readonly relocation: Gav | undefined
  /** Gradle finds more about it in a `.module` file. */
  readonly hasModule: boolean
}

/** Deeper than any chain of parents; one that names itself ends here. */
const PARENTS_MAX = 20

const POM_BYTES_MAX = 2 * 1_024 * 1_024

/**
 * Reads POMs together with their parents, which may have the properties that stand for versions.
 */
export class Poms {
  readonly #read: (gav: Gav) => Promise<Uint8Array | undefined>
  readonly #known = new Map<string, Promise<Document | undefined>>()

  /** `read` gives the bytes of a version's POM, if there is one. */
  constructor(read: (gav: Gav) => Promise<Uint8Array | undefined>) {
    this.#read = read
  }

  async of(gav: Gav): Promise<Pom | undefined> {
    const document = await this.#document(gav)
    if (document === undefined) return undefined
    const { project, text } = document
    const [management] = childrenOf(project, 'dependencyManagement')
    const [managed] = childrenOf(management, 'dependencies')
    const imports: Gav[] = []
    for (const dependency of childrenOf(managed, 'dependency')) {
      if (textOf(dependency, 'scope') !== 'import') continue
      const found = await this.#filledIn(gavIn(dependency), gav)
      if (found !== undefined) imports.push(found)
    }
    const [moved] = childrenOf(childrenOf(project, 'distributionManagement')[0], 'relocation')
    const relocation = moved && {
      groupId: textOf(moved, 'groupId') ?? gav.groupId,
      artifactId: textOf(moved, 'artifactId') ?? gav.artifactId,
      version: textOf(moved, 'version') ?? gav.version,
    }
    return {
      relocation: await this.#filledIn(relocation, gav),
      packaging: textOf(project, 'packaging') ?? 'jar',
      parent: gavIn(childrenOf(project, 'parent')[0]),
      imports,
      hasModule: text.includes('do_not_remove: published-with-gradle-metadata'),
    }
  }

  /** Replaces properties; undefined when one is not known. */
  async #filledIn(named: Gav | undefined, of: Gav): Promise<Gav | undefined> {
    if (named === undefined) return undefined
    const parts: string[] = []
    for (const part of [named.groupId, named.artifactId, named.version]) {
      let text = part
      for (let round = 0; round < PARENTS_MAX && text.includes('${'); round++) {
        const name = /\$\{([^}]+)\}/.exec(text)?.[1] ?? ''
        const value = await this.#property(name, of)
        if (value === undefined) return undefined
        text = text.replace(`\${${name}}`, () => value)
      }
      parts.push(text)
    }
    const [groupId = '', artifactId = '', version = ''] = parts
    return { groupId, artifactId, version }
  }

  async #property(name: string, of: Gav): Promise<string | undefined> {
    const builtIn = /^(?:project|pom)\.(groupId|artifactId|version)$/.exec(name)?.[1]
    if (builtIn !== undefined) return of[builtIn as keyof Gav]
    let gav: Gav | undefined = of
    for (let depth = 0; depth < PARENTS_MAX && gav !== undefined; depth++) {
      const project: XmlElement | undefined = (await this.#document(gav))?.project
      const [parent] = childrenOf(project, 'parent')
      const ofParent = /^(?:project|pom)\.parent\.(groupId|artifactId|version)$/.exec(name)?.[1]
      const value = ofParent
        ? textOf(parent, ofParent)
        : textOf(childrenOf(project, 'properties')[0], name)
      if (value !== undefined) return value
      gav = gavIn(parent)
    }
    return undefined
  }

  #document(gav: Gav): Promise<Document | undefined> {
    const key = `${gav.groupId}:${gav.artifactId}:${gav.version}`
    let known = this.#known.get(key)
    if (known === undefined) {
      known = this.#read(gav).then((bytes) => bytes && documentIn(bytes))
      this.#known.set(key, known)
    }
    return known
  }
}

type Document = { readonly project: XmlElement; readonly text: string }

function documentIn(bytes: Uint8Array): Document | undefined {
  const children = [
    'parent',
    'packaging',
    'properties',
    'dependencyManagement',
    'distributionManagement',
  ]
  const pom = parseXml(bytes, { root: 'project', bytesMax: POM_BYTES_MAX, children })
  return pom.ok ? { project: pom.value, text: Buffer.from(bytes).toString('latin1') } : undefined
}

function gavIn(element: XmlElement | undefined): Gav | undefined {
  const [groupId, artifactId, version] = ['groupId', 'artifactId', 'version'].map((name) =>
    textOf(element, name),
  )
  return groupId && artifactId && version ? { groupId, artifactId, version } : undefined
}
