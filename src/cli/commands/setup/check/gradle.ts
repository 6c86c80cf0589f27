/** Lets Gradle resolve the check POM in an empty project, with the user's init scripts. */
import { globSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CHECK_ARTIFACT, type CheckVersion } from '../../../../base/build-settings/check-file.ts'
import { DIALECTS, publicRepositoryLines } from '../../../../base/build-settings/gradle.ts'
import { block, urlLiteral } from '../../../../base/build-settings/snippet.ts'
import type { Result } from '../../../../base/result.ts'
import { GRADLE } from '../../../../build-tools/installations.ts'
import type { Failure } from '../../../../client/failure.ts'
import type { WriteRequest } from '../user-files.ts'
import { withSettingsOptions } from '../write-command.ts'
import { type Cause, runCheck } from './check.ts'

export type GradleCheck = {
  /** The path and the entries of `gradle.properties`. */
  readonly path: string
  readonly properties: ReadonlyMap<string, string>
  /** Whether an init script redirects `mavenCentral()`. Otherwise builds name this server. */
  readonly hasScript: boolean
  readonly storesToken: boolean
}

export function checkGradle(
  settings: GradleCheck,
  request: WriteRequest,
): Promise<Result<string, Failure>> {
  const prepare = async (directory: string, version: CheckVersion) => {
    await writeFile(join(directory, 'settings.gradle'), "rootProject.name = 'empty'\n")
    await writeFile(join(directory, 'build.gradle'), buildScript(settings, request, version))
    const flags = ['--no-daemon', '--quiet', '--refresh-dependencies', '--project-dir', directory]
    const env = { ...request.environment.env, GRADLE_USER_HOME: dirname(settings.path) }
    return { args: [...flags, 'empty'], env }
  }
  const advise = (cause: Cause) => adviceFor(cause, settings, request)
  return runCheck({ tool: GRADLE, label: 'Gradle', prepare, advise }, request)
}

/**
 * The script resolves while it is configured, which also works with the configuration cache. It
 * first tries only the repositories that init scripts have added, on which many builds rely. After
 * their 401, Gradle would go on to the next repository.
 */
function buildScript({ hasScript }: GradleCheck, { access }: WriteRequest, version: CheckVersion) {
  const { groupId, artifactId } = CHECK_ARTIFACT
  const named = publicRepositoryLines(
    DIALECTS.gradle,
    { ...access, mayRead: version === 'open' },
    'project',
  )
    // Gradle before 6 lacks this property.
    .map((line) => line.replace('allowInsecureProtocol', "if (it.hasProperty('$&')) $&"))
  return `def download = {
  def wanted = dependencies.create('${groupId}:${artifactId}:${version}@pom')
  configurations.detachedConfiguration(wanted).resolve()
}
def host = new URI(${urlLiteral(access.baseUrl)}).host
try {
  if (!repositories.isEmpty()) download()
} catch (Exception failure) {
  def trace = new StringWriter()
  failure.printStackTrace(new PrintWriter(trace))
  if (trace.toString().readLines().any { it.contains(host) && it.contains('code 401') }) throw failure
}
${block('repositories', hasScript ? ['mavenCentral()'] : named).join('\n')}
download()
task empty
`
}

function adviceFor(
  cause: Cause,
  { path, properties, storesToken }: GradleCheck,
  { access, command }: WriteRequest,
): string | undefined {
  const { protocol, hostname } = new URL(access.baseUrl)
  if (cause === 'certificate') return undefined
  if (cause === 'connection' && properties.has(`systemProp.${protocol.slice(0, -1)}.proxyHost`)) {
    return `To bypass the HTTP proxy, add ${hostname} to systemProp.http.nonProxyHosts in ${path}.`
  }
  if (cause === 'credentials' && !storesToken && properties.has(`${access.id}Password`)) {
    return `To replace the password that Gradle has sent: ${withSettingsOptions(command, access)} --replace-password`
  }
  const home = dirname(path)
  const scripts = globSync(['init.gradle{,.kts}', 'init.d/*.gradle{,.kts}'], { cwd: home })
    .filter((script) => script !== join('init.d', `${access.id}.gradle`))
    .map((script) => join(home, script))
  if (scripts.length === 0 || cause === 'tool') return undefined
  if (cause === 'credentials') {
    return `Replace the password that ${scripts.join(' or ')} sends with your token, which is ${access.id}Password in ${path}.`
  }
  return `Remove the repositories from ${scripts.join(' and ')}.`
}
