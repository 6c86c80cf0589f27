/** Reads Gradle's version catalogs, and the notations that they share with scripts. */
import { type Dependency, dependencyOn, formatGav } from '../maven/index.ts'

type Table = Readonly<Record<string, unknown>>

export type Catalog = {
  readonly artifacts: readonly Dependency[]
  /** The coordinates by `<alias>`, and the versions by `versions.<alias>`. See `accessorOf`. */
  readonly accessors: ReadonlyMap<string, string>
}

export const KOTLIN = 'org.jetbrains.kotlin'

/** The BOMs that plugins apply in their own version. */
const IMPLIED_BOMS = new Map([
  ['org.springframework.boot', 'org.springframework.boot:spring-boot-dependencies'],
  [`${KOTLIN}.jvm`, `${KOTLIN}:kotlin-bom`],
])

/** A range, or a version such as `1.+` or `latest.release`. */
const DYNAMIC = /^[[\](]|\+$|^latest\./

/** Gradle treats the three separators of an alias alike. */
export function accessorOf(alias: string): string {
  return alias.replace(/[-_]/g, '.')
}

export function readCatalog({ versions, libraries, plugins }: Table): Catalog {
  const accessors = new Map<string, string>()
  for (const [alias, version] of Object.entries(tableOf(versions))) {
    accessors.set(`versions.${accessorOf(alias)}`, selectedVersion(version))
  }
  const versionOf = (declared: unknown): string => {
    const { ref } = tableOf(declared)
    if (typeof ref !== 'string') return selectedVersion(declared)
    return accessors.get(`versions.${accessorOf(ref)}`) ?? ''
  }
  const ofLibraries = Object.entries(tableOf(libraries)).map(([alias, entry]) => {
    const { module, group = '', name = '', version } = tableOf(entry)
    const library =
      typeof entry === 'string'
        ? artifactOf(entry, entry.split(':')[2] ?? '')
        : artifactOf(String(module ?? `${group}:${name}`), versionOf(version))
    accessors.set(accessorOf(alias), formatGav(library))
    return library
  })
  const ofPlugins = Object.values(tableOf(plugins)).flatMap((entry) => {
    const [id = '', version] =
      typeof entry === 'string'
        ? entry.split(':')
        : [tableOf(entry)['id'], tableOf(entry)['version']]
    return artifactsOfPlugin(String(id), versionOf(version))
  })
  return { artifacts: [...ofLibraries, ...ofPlugins], accessors }
}

/** Returns the version that Gradle takes. A preferred one only chooses within a range. */
function selectedVersion(declared: unknown): string {
  // `1.0!!` is a strict version, and `[1,2)!!1.5` a strict range with its preferred version.
  const [strictly, prefer] = typeof declared === 'string' ? declared.split('!!') : []
  const rich: Table = { strictly, prefer, ...tableOf(declared) }
  const all = [rich['strictly'], rich['require'], rich['prefer']]
  const versions = all.filter((it): it is string => typeof it === 'string' && it !== '')
  return versions.find((it) => !DYNAMIC.test(it)) ?? versions[0] ?? ''
}

function tableOf(value: unknown): Table {
  return typeof value === 'object' ? { ...value } : {}
}

export function artifactsOfPlugin(id: string, version: string): readonly Dependency[] {
  // Such a plugin is part of Gradle or of the build.
  if (version === '' || version === 'unspecified') return []
  const names = [`${id}:${id}.gradle.plugin`, IMPLIED_BOMS.get(id) ?? []].flat()
  return names.map((name) => artifactOf(name, version))
}

export function artifactOf(name: string, declared: string): Dependency {
  const [groupId = '', artifactId = ''] = name.split(':')
  return dependencyOn({ groupId, artifactId, version: selectedVersion(declared) })
}
