import { DEFAULT_SERVER } from '../../base/default-server.ts'
import { shellWord } from '../../base/shell-word.ts'
import { SIGN_IN_LINK_MINUTES } from '../../base/sign-in-link.ts'
import type { Principal } from '../../slice/index.ts'

export type Greeting = {
  /** URL at which other machines reach the repository. */
  readonly baseUrl: string
  /** The node's own URL, which the suggested commands use as their server. */
  readonly homeUrl: string
  readonly anonymous: Principal
  readonly hasCentral: boolean
  /** A link that signs a browser in. */
  readonly link?: string | undefined
  /** Newly created administrator token. */
  readonly freshToken?: string | undefined
  /** Whether to print that token, instead of the command that shows it. */
  readonly printsToken?: boolean
  /** The words before a command that run it as the node's user, with a trailing space. */
  readonly runAsNode?: string
  /** Command that runs the CLI. Defaults to `aether`. */
  readonly command?: string | undefined
}

/** Returns the text that a node prints when it is ready: its address and the next steps. */
export function greeting(options: Greeting): string {
  const { baseUrl, homeUrl, anonymous, hasCentral, link, freshToken, printsToken } = options
  const { command = 'aether', runAsNode = '' } = options
  const serverOption =
    homeUrl === DEFAULT_SERVER ? '' : ` --server ${shellWord(new URL(homeUrl).origin)}`
  const step = (purpose: string, args: string, prefix = '') => [
    purpose,
    `    ${prefix}${command} ${args}${serverOption}`,
  ]
  const tokenLines = printsToken
    ? [ADMIN_TOKEN, `    ${freshToken}`]
    : step("The administrator's token was saved. To show it:", 'token show-admin', runAsNode)
  return [
    `Aether is up at ${baseUrl}`,
    ...(anonymous.may('deploy') ? [OPEN_TO_THIS_MACHINE] : []),
    '',
    ...(freshToken === undefined ? [] : tokenLines),
    ...(link === undefined ? [] : [LINK, `    ${link}`]),
    ...step(
      `Get a ${link === undefined ? '' : 'new '}link that signs you in to the console:`,
      'console',
    ),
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

const ADMIN_TOKEN = "The administrator's token:"

const LINK = `Open the console. This link signs you in once, within ${SIGN_IN_LINK_MINUTES} minutes:`
