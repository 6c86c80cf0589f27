import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { BUILT_WITHOUT_JDK, JAVA_LIBRARY, libraryFileNames } from '../../../base/java-library.ts'
import { errorMessage } from '../../../base/text.ts'
import { homeOf, type Variables } from '../../../build-tools/installations.ts'
import { SETTINGS_BYTES_MAX } from '../../../build-tools/maven-settings.ts'
import { formatGa, parseXml, textOf } from '../../../maven/index.ts'
import { BUNDLED_JAVA_LIBRARY } from '../../../node/java-library.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { GRADLE, javaProjectFiles, MAVEN } from './java-template.ts'
import { newProject } from './new.ts'

/** Runs `aether slice new --java`: creates a project that deploys to the session's server. */
export function newJavaSlice(
  path: string,
  isGradle: boolean,
  { server, environment }: Session,
): CommandOutcome {
  const { cwd, env } = environment
  return newProject(path, cwd, async (name) => ({
    files: javaProjectFiles({
      name,
      version: BUNDLED_JAVA_LIBRARY.version,
      serverUrl: server.url,
      isGradle,
    }),
    testCommand: (isGradle ? GRADLE : MAVEN).test,
    note: await installLibrary(env),
  }))
}

/**
 * Copies the library to Maven's local repository, so that the first build needs no running node.
 * Returns a note for the user.
 */
async function installLibrary(env: Variables): Promise<string> {
  const { version, read } = BUNDLED_JAVA_LIBRARY
  const library = `${formatGa(JAVA_LIBRARY)}:${version}`
  const repository = await findLocalRepository(env)
  const directory = join(repository, JAVA_LIBRARY.directory, version)
  try {
    for (const name of Object.values(libraryFileNames(version))) {
      const bytes = await read(name)
      if (bytes === undefined)
        return `The build must download ${library} from an Aether server that provides this library. ${BUILT_WITHOUT_JDK}`
      await mkdir(directory, { recursive: true })
      await writeFile(join(directory, name), bytes)
    }
    return `${library} is installed in ${repository}; other machines download it from the server.`
  } catch (cause) {
    return `The build needs a running node to download ${library}, which could not be installed locally: ${errorMessage(cause)}`
  }
}

/** Finds Maven's local repository: from Maven's options, from `settings.xml`, or the default. */
async function findLocalRepository(env: Variables): Promise<string> {
  const options = `${env['MAVEN_ARGS'] ?? ''} ${env['MAVEN_OPTS'] ?? ''}`
  const [, fromOptions] = /-Dmaven\.repo\.local=(\S+)/.exec(options) ?? []
  if (fromOptions !== undefined) return resolve(fromOptions)
  const home = homeOf(env)
  const bytes = await readFile(join(home, '.m2/settings.xml')).catch(() => new Uint8Array())
  const children = ['localRepository']
  const settings = parseXml(bytes, { root: 'settings', bytesMax: SETTINGS_BYTES_MAX, children })
  const configured = settings.ok ? textOf(settings.value, 'localRepository') : undefined
  const path = configured
    ?.replace(/\$\{user\.home\}/g, () => home)
    .replace(/\$\{env\.(\w+)\}/g, (_, name) => env[name] ?? '')
  return path || join(home, '.m2/repository')
}
