import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { defaultsInJars } from '../build-tools/maven-defaults.ts'
import { inPrivateDirectory } from '../build-tools/run-build.ts'
import {
  artifactPath,
  type ClosureRepository,
  defaultPluginsOf,
  formatGa,
  type Gav,
  isValidGav,
} from '../maven/index.ts'

/**
 * Returns the default plugins of the Maven distributions among the entries. A site cannot know them
 * while it lacks the distribution.
 */
export async function pluginsOfDistributions(
  entries: readonly Gav[],
  repository: ClosureRepository,
  warn: (text: string) => void,
): Promise<readonly Gav[]> {
  const plugins: Gav[] = []
  const distributions = entries.filter((it) => formatGa(it) === 'org.apache.maven:apache-maven')
  for (const { groupId, version } of distributions.filter(isValidGav)) {
    const core = await repository.read(
      artifactPath({ groupId, artifactId: 'maven-core', version, extension: 'jar' }),
    )
    if (!(core instanceof Uint8Array)) continue
    await inPrivateDirectory('aether-maven-', warn, async (directory) => {
      const jar = join(directory, 'maven-core.jar')
      await writeFile(jar, core)
      // A war needs all the plugins of a jar too.
      plugins.push(...defaultPluginsOf('war', await defaultsInJars([jar])).filter(isValidGav))
    })
  }
  return plugins
}
