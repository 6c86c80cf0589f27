/** Settings snippets for sbt. Its launcher, plugins and builds all read the same two files. */
import { shellWord } from '../shell-word.ts'
import { type BuildAccess, block, type SetupSnippet, urlLiteral } from './snippet.ts'

type Server = Pick<BuildAccess, 'id' | 'baseUrl' | 'realm'>

/** The launcher's name for Maven Central. */
export const SBT_CENTRAL = 'maven-central'

export function sbtSnippets(access: BuildAccess): readonly SetupSnippet[] {
  const login = access.mayDeploy ? [] : [credentialsFile(access), credentialsVariable(access)]
  const override = access.proxies.hasCentral ? [OVERRIDE_RESOLVERS] : []
  return [repositoriesFile(access), ...login, ...override, buildSbt(access)]
}

const OVERRIDE_RESOLVERS: SetupSnippet = {
  file: 'Shell profile',
  purpose: "so that a build's own resolvers cannot supply a blocked version (each needs a proxy)",
  text: 'export SBT_OPTS="$SBT_OPTS -Dsbt.override.build.repos=true"',
  kind: 'essential',
}

/** Returns the server's line for `~/.sbt/repositories`. */
export function sbtRepositoryLine({ id, baseUrl }: Server, repository = 'public'): string {
  const insecure = baseUrl.startsWith('https:') ? '' : ', allowInsecureProtocol'
  return `${id}: ${baseUrl}/repository/${repository}${insecure}`
}

/**
 * Returns the entries of a credentials file. sbt matches on the realm and on the host without its
 * port.
 */
export function sbtLogin(server: Server, token: string): Readonly<Record<string, string>> {
  const { realm = 'aether', baseUrl } = server
  return { realm, host: new URL(baseUrl).hostname, user: 'token', password: token }
}

function repositoriesFile(access: BuildAccess): SetupSnippet {
  const { hasCentral } = access.proxies
  const lines = ['[repositories]', 'local', sbtRepositoryLine(access)]
  const text = [...lines, ...(hasCentral ? [] : [SBT_CENTRAL])].join('\n')
  const purpose = `for libraries and plugins${hasCentral ? ', and for sbt itself' : ''}`
  return { file: '~/.sbt/repositories', purpose, text, kind: 'user' }
}

/**
 * Returns the credentials file snippet. The launcher reads passwords only from a file, not from a
 * variable.
 */
function credentialsFile(access: BuildAccess): SetupSnippet {
  const { id, token } = access
  const lines = Object.entries(sbtLogin(access, token ?? '')).map((entry) => entry.join('='))
  const file = `~/.sbt/${id}.credentials`
  if (token !== undefined) {
    return { file, purpose: 'readable only by you', text: lines.join('\n'), kind: 'user' }
  }
  // The last line is `password=`, so the appended variable becomes the password.
  const words = `${lines.map(shellWord).join(' ')}"$AETHER_TOKEN"`
  const text = `(umask 077; mkdir -p ~/.sbt; printf '%s\\n' ${words} > ${file})`
  return { file: 'Shell', purpose: `to save your token in ${file}`, text, kind: 'user' }
}

function credentialsVariable({ id }: Server): SetupSnippet {
  const text = `export SBT_CREDENTIALS="$HOME"/.sbt/${shellWord(id)}.credentials`
  const purpose = 'on every machine that runs sbt (without this, sbt does not send the token)'
  return { file: 'Shell profile', purpose, text, kind: 'essential' }
}

/**
 * Returns the `build.sbt` snippet. The publish repository's name must differ from the resolver's
 * name.
 */
function buildSbt({ id, baseUrl }: Server): SetupSnippet {
  const insecure = baseUrl.startsWith('https:') ? '' : '.withAllowInsecureProtocol(true)'
  const lines = block('ThisBuild / publishTo :=', [
    'val target = if (version.value.endsWith("SNAPSHOT")) "snapshots" else "releases"',
    `val url = sys.env.getOrElse("AETHER_STAGE_URL", ${urlLiteral(`${baseUrl}/repository/`)} + target)`,
    `Some(MavenRepository("${id}-deploy", url)${insecure})`,
  ])
  const purpose = 'for sbt publish (set your version with ThisBuild / version)'
  return { file: 'build.sbt', purpose, text: lines.join('\n'), kind: 'essential' }
}
