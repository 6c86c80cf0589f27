/** Finds the repositories of the current Maven project that the server must stand in for. */
import { isExternalUrl } from '../../../base/build-settings/maven.ts'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { readMavenCommand } from '../../../build-tools/maven-command.ts'
import { MavenProject, textsAt } from '../../../build-tools/maven-project.ts'
import { MAVEN_CENTRAL, type MirroredRepository } from '../../../build-tools/mirror-of.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { plain } from '../../../client/plain.ts'
import { elementsAt, textOf } from '../../../maven/index.ts'
import type { CliEnvironment } from '../../session/session.ts'

const PATHS = ['repositories/repository', 'pluginRepositories/pluginRepository']

/** Returns a command for each mirrored repository of the project or the settings without a proxy. */
export async function describeUnproxied(
  { baseUrl, proxies }: BuildAccess,
  isMirrored: (repository: MirroredRepository) => boolean,
  environment: CliEnvironment,
): Promise<readonly string[]> {
  const proxied = proxies.urls.map(normalize)
  const commands = new Map<string, string>()
  for (const { id, url } of await readRepositories(environment)) {
    if (id === MAVEN_CENTRAL.id || proxied.includes(url) || isSameServer(url, baseUrl)) continue
    if (!isExternalUrl(url) || !isMirrored({ id, isExternal: true })) continue
    const name = id.toLowerCase().replace(/[^a-z0-9]+/g, '-')
    commands.set(url, plain(`  aether repo add ${shellWord(name)} --url ${shellWord(url)}`))
  }
  return commands.size === 0 ? [] : [HEADING, ...commands.values()]
}

const HEADING =
  'Maven now asks this server instead of the repositories below, so each needs a proxy. An administrator adds any that is missing:'

async function readRepositories({ env, cwd }: CliEnvironment) {
  const command = await readMavenCommand({ words: ['mvn'], env }, cwd)
  if (!command.ok) return []
  // A command that is not Maven itself may activate any profile.
  const project = new MavenProject({ ...command.value, isMaven: false }, async () => undefined)
  const modules = await project.modules([command.value.pomFile])
  const owners = modules.map(({ layers }) =>
    layers.flatMap(({ pom, profiles }) => [pom, ...profiles]),
  )
  return [project.settingsProfiles, ...owners].flatMap((sections) =>
    PATHS.flatMap((path) => elementsAt(sections, path)).map((repository) => {
      const url = (textOf(repository, 'url') ?? '').replace(
        /\$\{([^}]+)\}/g,
        (whole, key) => textsAt(sections, `properties/${key}`)[0] ?? whole,
      )
      return { id: textOf(repository, 'id') ?? '', url: normalize(url) }
    }),
  )
}

/** Removes credentials and trailing slashes. */
function normalize(url: string): string {
  return url.replace(/\/\/[^/]*@/, '//').replace(/\/+$/, '')
}
