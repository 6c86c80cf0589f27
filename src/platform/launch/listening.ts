/**
 * Environment variables that tell common frameworks where to listen. The runner replaces `{port}`.
 * The variables also enable graceful shutdown, and proxy headers, since only the node's router
 * connects to the program.
 */
export const LISTENING: Readonly<Record<string, string>> = {
  // Generic names, which Javalin, Ktor, Vert.x and http4k applications read by convention.
  PORT: '{port}',
  HOST: '127.0.0.1',
  // Spring Boot. Helidon reads SERVER_PORT and SERVER_HOST.
  SERVER_PORT: '{port}',
  SERVER_ADDRESS: '127.0.0.1',
  SERVER_HOST: '127.0.0.1',
  SERVER_FORWARD_HEADERS_STRATEGY: 'framework',
  // Spring Boot 4.2 has a second name for the strategy, and does not start if both have a value.
  // An empty variable hides the value in the jar.
  SERVER_REQUEST_HEADER_FORWARDED_STRATEGY: '',
  SERVER_REQUEST_HEADER_FORWARDED_USE_PREFIX: 'true',
  SERVER_SHUTDOWN: 'graceful',
  SPRING_LIFECYCLE_TIMEOUT_PER_SHUTDOWN_PHASE: '8s',
  QUARKUS_HTTP_PORT: '{port}',
  QUARKUS_HTTP_HOST: '127.0.0.1',
  QUARKUS_HTTP_PROXY_PROXY_ADDRESS_FORWARDING: 'true',
  QUARKUS_HTTP_PROXY_ENABLE_FORWARDED_HOST: 'true',
  QUARKUS_HTTP_PROXY_ENABLE_FORWARDED_PREFIX: 'true',
  QUARKUS_SHUTDOWN_TIMEOUT: '8s',
  MICRONAUT_SERVER_PORT: '{port}',
  MICRONAUT_SERVER_HOST: '127.0.0.1',
  MICRONAUT_LIFECYCLE_GRACEFUL_SHUTDOWN_ENABLED: 'true',
  MICRONAUT_LIFECYCLE_GRACEFUL_SHUTDOWN_GRACE_PERIOD: '8s',
  // Play.
  PLAY_HTTP_PORT: '{port}',
  PLAY_HTTP_ADDRESS: '127.0.0.1',
}

/**
 * Variables that apply only if the slice has a certain setting. The patterns match a variable, an
 * argument or a system property.
 */
const DEPENDENT_VARIABLES = [
  // Spring Boot rejects this address without a separate port. A fixed port keeps its address, since
  // other machines may rely on it.
  [/management[._]server[._]port=(\{port:|\$\{PORT_)/i, 'MANAGEMENT_SERVER_ADDRESS', '127.0.0.1'],
  [/quarkus[._]management[._]port=(\{port:|\$\{PORT_)/i, 'QUARKUS_MANAGEMENT_HOST', '127.0.0.1'],
  [/server[._]request[._]header[._]forwarded[._]strategy=/i, 'SERVER_FORWARD_HEADERS_STRATEGY', ''],
] as const

/** Returns the variables that a slice's own settings call for. They override `LISTENING`. */
export function dependentVariables(
  env: Readonly<Record<string, string>>,
  args: readonly string[],
): Readonly<Record<string, string>> {
  const settings = [...args, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)]
  const matching = DEPENDENT_VARIABLES.filter(([pattern]) =>
    settings.some((it) => pattern.test(it)),
  )
  return Object.fromEntries(matching.map(([, name, value]) => [name, value]))
}

/** Share of the stop timeout for in-flight requests. The rest is for closing resources. */
const DRAIN_SHARE = 0.8

/**
 * Returns the variables for a slice with a `stop_timeout`. They override the shutdown timeouts in
 * `LISTENING`.
 */
export function shutdownVariables(stopTimeoutMs: number): Readonly<Record<string, string>> {
  const timeout = `${Math.max(1, Math.floor((stopTimeoutMs * DRAIN_SHARE) / 1_000))}s`
  return {
    AETHER_STOP_TIMEOUT_MS: `${Math.round(stopTimeoutMs)}`,
    SPRING_LIFECYCLE_TIMEOUT_PER_SHUTDOWN_PHASE: timeout,
    QUARKUS_SHUTDOWN_TIMEOUT: timeout,
    MICRONAUT_LIFECYCLE_GRACEFUL_SHUTDOWN_GRACE_PERIOD: timeout,
  }
}
