import { DEFAULT_SERVER } from '../../base/default-server.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Principal } from '../../slice/index.ts'

export type Greeting = {
  /** URL at which other machines reach the repository. */
  readonly baseUrl: string
  /** The node's own URL, which the suggested commands use as their server. */
  readonly homeUrl: string
  readonly anonymous: Principal
  readonly hasCentral: boolean
  /** Newly created administrator token, if there is one to show. */
  readonly freshToken?: string | undefined
  /** Command that runs the CLI. Defaults to `aether`. */
  readonly command?: string | undefined
}

/** Returns the text that a node prints when it is ready: its address and the next steps. */
export function greeting(options: Greeting): string {
  const { baseUrl, homeUrl, anonymous, hasCentral, freshToken, command = 'aether' } = options
  const serverOption =
    homeUrl === DEFAULT_SERVER ? '' : ` --server ${shellWord(new URL(homeUrl).origin)}`
  const step = (purpose: string, args: string) => [purpose, `    ${command} ${args}${serverOption}`]
  return [
    `Aether is up at ${baseUrl}`,
    'Open that URL in a browser to use the console.',
    ...(anonymous.may('deploy') ? [OPEN_TO_THIS_MACHINE] : []),
    ...(freshToken === undefined ? [] : ['', ADMIN_TOKEN, `    ${freshToken}`]),
    '',
    ...(hasCentral ? [] : step('Proxy Maven Central:', 'repo add central')),
    ...step(
      'Point Maven at this server (for other tools, replace "maven" with gradle, gradle-kotlin or sbt):',
      'setup maven --write',
    ),
    ...step('Deploy a jar:', 'deploy my-app.jar'),
    '',
  ].join('\n')
}

const OPEN_TO_THIS_MACHINE = 'Anyone on this machine may deploy and delete without a token.'

const ADMIN_TOKEN = "The administrator's token, shown only once; the node stores only its digest:"
