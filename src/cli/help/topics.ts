import { DEFAULT_SERVER } from '../../base/default-server.ts'

const ENVIRONMENT = `Commands read these variables. A flag overrides its variable.

  AETHER_SERVER        URL of the server; ${DEFAULT_SERVER} if unset
  AETHER_TOKEN         access token; if unset, that of aether login or of a local node
  AETHER_DEBUG         with 1, a bug in aether is shown with its stack
  NO_COLOR             with any value, no output has colours
  NODE_EXTRA_CA_CERTS  file with further certificate authorities to trust
  XDG_CONFIG_HOME      where aether login keeps its tokens, in aether/; ~/.config if unset

With AETHER_USE_ENV_PROXY=1, commands, S3 and OpenID Connect use the HTTP proxy
in HTTPS_PROXY or HTTP_PROXY, except for the hosts in NO_PROXY. Upstreams,
advisories, webhooks and the source of a migration always use that proxy.

aether start also reads:

  AETHER_CONFIG        settings file; aether.toml in the working directory if unset
  AETHER_<SETTING>     a setting in capitals, such as AETHER_DATA or AETHER_PORT

aether stage run gives its build:

  AETHER_STAGE_URL     URL to which the build deploys

aether stage test gives its build:

  AETHER_STAGE_TEST_URL  URL of public with the stage on top
`

const EXIT_CODES = `  0   done
  1   refused or failed; a check has found a problem
  2   bad usage
  3   no connection to the server
  4   aether config plan: the server differs from the file
  75  aether start: the node was asked to restart, and its supervisor has to start it

aether stage run, stage test and mirror record end with the exit code of a build that has failed.
With --json, a failure is printed as {"error":{"kind":…,"message":…}}.
`

/** Help that belongs to no single command, by the word after `aether help`. */
export const TOPICS: Readonly<Record<string, string>> = {
  environment: ENVIRONMENT,
  'exit-codes': EXIT_CODES,
}
