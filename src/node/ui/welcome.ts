import { DEFAULT_ID, showSnippet } from '../../base/build-settings/snippet.ts'
import { NO_PROXIES, type PublicProxies, setupSnippets } from '../../base/build-setup.ts'
import { DEFAULT_SERVER } from '../../base/default-server.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Principal } from '../../slice/index.ts'

export type Welcome = {
  /** URL at which the client reaches the repository. */
  readonly baseUrl: string
  /** Principal of requests without a token. Examples that need more permissions use a token. */
  readonly anonymous: Principal
  readonly proxies?: PublicProxies
}

/** Returns the start page: everything needed to use the repository, ready to paste. */
export function welcome({ baseUrl, anonymous, proxies = NO_PROXIES }: Welcome): string {
  const needsToken = !anonymous.may('deploy')
  const permissions = { mayRead: anonymous.may('read'), mayDeploy: !needsToken }
  const access = { id: DEFAULT_ID, baseUrl, ...permissions, proxies }
  const snippets = [...setupSnippets('maven', access), ...setupSnippets('gradle', access)].filter(
    ({ kind }) => kind !== 'optional',
  )
  const lines = [
    `Aether is up at ${baseUrl}`,
    ...(needsToken
      ? ['', 'The following configuration reads the token from the variable AETHER_TOKEN.']
      : []),
    '',
    ...snippets.flatMap((snippet) => [showSnippet(snippet, '    '), '']),
    setupCommand(baseUrl),
    '',
    uploadCommand(baseUrl, needsToken),
  ]
  return `${lines.join('\n')}\n`
}

function setupCommand(url: string): string {
  const tools = 'also available for gradle, gradle-kotlin and sbt; add --write to update your files'
  const quotedServer = url === DEFAULT_SERVER ? '' : ` --server ${shellWord(url)}`
  return (
    'Full configuration, ' +
    `including plugins and wrappers (${tools}):\n    aether setup maven${quotedServer}`
  )
}

function uploadCommand(baseUrl: string, needsToken: boolean): string {
  const quotedUser = needsToken ? '-u "token:$AETHER_TOKEN" ' : ''
  return `Or:  curl ${quotedUser}-T my-app.jar ${shellWord(baseUrl)}/repository/releases/…`
}
