/** Reads what Maven uses besides the user's `settings.xml`: its own settings, and the project. */
import { join } from 'node:path'
import { homeOf, type Variables } from '../../../build-tools/installations.ts'
import { type MavenCommand, readMavenCommand } from '../../../build-tools/maven-command.ts'
import { findLauncher } from '../../../build-tools/maven-launcher.ts'
import { MavenProject, textsAt } from '../../../build-tools/maven-project.ts'
import type { Server } from '../../../client/server.ts'
import { elementsAt, textOf, type XmlElement } from '../../../maven/index.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { SettingsFile } from './settings-file.ts'
import { readUserFile } from './user-files.ts'

export type NamedUrl = { readonly id: string; readonly url: string }

export type MavenContext = {
  /** What `mvn` would use in the current directory. Undefined if one of its files is unreadable. */
  readonly command: MavenCommand | undefined
  /** The Maven installation's settings. */
  readonly global: SettingsFile | undefined
  /** The repositories from which the project and the settings' profiles download. */
  readonly repositories: readonly NamedUrl[]
  readonly deployTargets: readonly NamedUrl[]
}

const READ_PATHS = ['repositories/repository', 'pluginRepositories/pluginRepository']
const DEPLOY_PATHS = ['repository', 'snapshotRepository'].map(
  (it) => `distributionManagement/${it}`,
)

/** The deploy plugin's properties, whose values are `id::url` or `id::layout::url`. */
const REDIRECTS = ['alt', 'altRelease', 'altSnapshot'].map(
  (start) => `properties/${start}DeploymentRepository`,
)

export async function readMavenContext(
  { env, cwd }: CliEnvironment,
  server: Server,
): Promise<MavenContext> {
  const { home } = await findLauncher('mvn', env, cwd)
  const global = home ? await tryReadSettings(join(home, 'conf/settings.xml')) : undefined
  const read = await readMavenCommand({ words: ['mvn'], env: withJavaHomeDirectory(env) }, cwd)
  if (!read.ok) return { command: undefined, global, repositories: [], deployTargets: [] }
  const command = read.value
  // A company's deploy targets are often in a parent POM that this machine has not downloaded yet.
  const fetchParent = async (path: string) => {
    const found = await server.read(server.urlOf('public', path))
    return found.ok ? found.value : undefined
  }
  // A command that is not Maven itself may activate any profile.
  const project = new MavenProject({ ...command, isMaven: false }, fetchParent)
  const modules = await project.modules([command.pomFile])
  const { settingsProfiles } = project
  const owners = modules.map(({ layers }) =>
    layers.flatMap(({ pom, profiles }) => [pom, ...profiles]),
  )
  const collect = (find: (sections: readonly XmlElement[]) => readonly NamedUrl[]) =>
    [settingsProfiles, ...owners].flatMap((sections) => {
      const expand = (text: string) => expanded(text, command, [...settingsProfiles, ...sections])
      return find(sections).map(({ id, url }) => ({
        id: expand(id),
        url: normalizeUrl(expand(url)),
      }))
    })
  return {
    command,
    global,
    repositories: collect((sections) => entriesAt(sections, READ_PATHS)),
    deployTargets: collect((sections) => [
      ...entriesAt(sections, DEPLOY_PATHS),
      ...redirectsIn(sections),
    ]),
  }
}

/** Makes Java use `HOME`, where the settings are written, unless the user sets `user.home`. */
export function withJavaHomeDirectory(env: Variables): Variables {
  const option = `-Duser.home="${homeOf(env)}"`
  return { ...env, JAVA_TOOL_OPTIONS: `${option} ${env['JAVA_TOOL_OPTIONS'] ?? ''}`.trim() }
}

function entriesAt(sections: readonly XmlElement[], paths: readonly string[]): readonly NamedUrl[] {
  return paths
    .flatMap((path) => elementsAt(sections, path))
    .map((entry) => ({ id: textOf(entry, 'id') ?? '', url: textOf(entry, 'url') ?? '' }))
}

function redirectsIn(sections: readonly XmlElement[]): readonly NamedUrl[] {
  return REDIRECTS.flatMap((path) => textsAt(sections, path)).flatMap((text) => {
    const [, id, url] = /^(.+?)::(?:\w+::)?(.+)/.exec(text) ?? []
    return id && url ? { id, url } : []
  })
}

/** Limit on nested properties, which can refer to each other in a cycle. */
const EXPANSIONS_MAX = 5

function expanded(text: string, { properties }: MavenCommand, sections: readonly XmlElement[]) {
  let result = text
  for (let round = 0; round < EXPANSIONS_MAX; round++) {
    const before = result
    result = before.replace(
      /\$\{([^}]+)\}/g,
      (whole, key) => properties.get(key) ?? textsAt(sections, `properties/${key}`)[0] ?? whole,
    )
    if (result.length > URL_LENGTH_MAX) return before
  }
  return result
}

/** Far above any real URL. It stops properties that multiply with each expansion. */
const URL_LENGTH_MAX = 2_048

/** Removes credentials and trailing slashes. */
function normalizeUrl(url: string): string {
  return url.replace(/\/\/[^/]*@/, '//').replace(/\/+$/, '')
}

/** Reads a `settings.xml`. Returns undefined if it is unreadable or invalid. */
export async function tryReadSettings(path: string): Promise<SettingsFile | undefined> {
  const file = await readUserFile(path)
  if (!file.ok) return undefined
  const parsed = SettingsFile.parse(file.value.text)
  return parsed.ok ? parsed.value : undefined
}
