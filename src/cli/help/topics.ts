import { DEFAULT_SERVER } from '../../base/default-server.ts'

const ENVIRONMENT = `Commands read these variables. A flag overrides its variable.

  AETHER_SERVER        URL of the server; if unset, that of aether login, or ${DEFAULT_SERVER}
  AETHER_TOKEN         access token; if unset, the token from aether login or a local node
  AETHER_DEBUG         set to 1 to print stack traces for internal errors
  NO_COLOR             set to any value to disable colours
  NODE_EXTRA_CA_CERTS  file with additional certificate authorities to trust
  XDG_CONFIG_HOME      where aether login stores its tokens, in aether/; ~/.config if unset

HTTPS_PROXY or HTTP_PROXY sets an HTTP proxy. Hosts in NO_PROXY bypass it.
Aether uses the proxy for upstreams, advisories, webhooks and the source of a
migration. To also use it for commands, S3 and OpenID Connect, set
AETHER_USE_ENV_PROXY=1.

aether start also reads:

  AETHER_CONFIG        settings file; aether.toml in the working directory if unset
  AETHER_<SETTING>     a setting in upper case, such as AETHER_DATA or AETHER_PORT

aether stage run sets for its build:

  AETHER_STAGE_URL     URL to which the build deploys

aether stage test sets for its build:

  AETHER_STAGE_TEST_URL  URL that serves both the stage and the public group
`

const EXIT_CODES = `  0   success
  1   the command was rejected or failed, or a check found a problem
  2   bad usage
  3   no connection to the server
  4   aether config plan: the server differs from the file
  75  aether start: a restart was requested, and the supervisor must start the node again

aether stage run, stage test and mirror record return the build's exit code if the build fails.
With --json, a failure is printed as {"error":{"kind":…,"message":…}}. If the server rejected a
request, "statusCode" is its HTTP status, and "cause" is a code such as "blocked", if there is one.
Scripts should use these fields, since the wording of a message may change.
`

/** General help topics, keyed by the word after `aether help`. */
export const TOPICS: Readonly<Record<string, string>> = {
  environment: ENVIRONMENT,
  'exit-codes': EXIT_CODES,
}
