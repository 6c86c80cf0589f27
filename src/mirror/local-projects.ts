import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { POM_BYTES_MAX } from '../base/pom-limit.ts'
import {
  childrenOf,
  type Project,
  parseXml,
  textOf,
  textsOf,
  type XmlElement,
} from '../maven/index.ts'

/** Maximum POM files read. It exceeds the largest builds, and bounds cyclic module references. */
const MODULES_MAX = 2_000

/** Returns the Maven projects in the directories, including all their modules. */
export async function readLocalProjects(
  directories: readonly string[],
): Promise<readonly Project[]> {
  const projects: Project[] = []
  const properties = new Map<string, string>()
  const files = new Set(directories.map((directory) => join(directory, 'pom.xml')))
  for (const file of files) {
    const pom = await readPom(file)
    if (pom === undefined) continue
    const [parent] = childrenOf(pom, 'parent')
    // Values are remembered, because the root POM may define `${revision}` for all modules.
    const resolveProperty = (_: string, key: string) => {
      const value = textOf(childrenOf(pom, 'properties')[0], key) ?? properties.get(key) ?? ''
      properties.set(key, value)
      return value
    }
    const coordinate = (name: string) => {
      const text = textOf(pom, name) ?? textOf(parent, name)
      return text?.replace(/\$\{([^}]+)\}/g, resolveProperty)
    }
    const groupId = coordinate('groupId')
    const version = coordinate('version')
    if (groupId && version) projects.push({ groupId, version })
    for (const module of textsOf(childrenOf(pom, 'modules')[0], 'module')) {
      const path = join(file, '..', module)
      if (files.size < MODULES_MAX) files.add(path.endsWith('.xml') ? path : join(path, 'pom.xml'))
    }
  }
  return projects
}

async function readPom(file: string): Promise<XmlElement | undefined> {
  const bytes = await readFile(file).catch(() => undefined)
  const children = ['parent', 'groupId', 'version', 'properties', 'modules']
  const pom = bytes && parseXml(bytes, { root: 'project', bytesMax: POM_BYTES_MAX, children })
  return pom?.ok ? pom.value : undefined
}
