import { homedir } from 'node:os'
import { join } from 'node:path'
import { MavenProject } from '../build-tools/maven-project.ts'
import { NO_SETTINGS } from '../build-tools/maven-settings.ts'
import { gavOf, type Project, propertiesOf } from '../maven/index.ts'

/** Returns the Maven projects in the directories, including the modules of all their profiles. */
export async function readLocalProjects(
  directories: readonly string[],
): Promise<readonly Project[]> {
  const settings = { userSettings: NO_SETTINGS, globalSettings: NO_SETTINGS }
  const build = { isMaven: false, flags: [], properties: new Map([['user.home', homedir()]]) }
  const project = new MavenProject({ ...build, ...settings }, async () => undefined)
  const modules = await project.modules(directories.map((each) => join(each, 'pom.xml')))
  // The root POM may define `${revision}` for all modules.
  const shared = propertiesOf(modules.flatMap(({ layers }) => layers[0]?.pom ?? []))
  return modules.flatMap(({ layers }) => {
    const poms = layers.map(({ pom }) => pom)
    const own = propertiesOf(poms)
    const [groupId, version] = (['groupId', 'version'] as const).map((name) => {
      const text = poms.map((pom) => gavOf(pom)[name]).find((each) => each !== '')
      return text?.replace(/\$\{([^}]+)\}/g, (_, key) => own.get(key) ?? shared.get(key) ?? '')
    })
    return groupId && version ? { groupId, version } : []
  })
}
