/** Tests whether this node can reach an upstream, without affecting its circuit breaker. */

import type { UpstreamTest } from '../../api-types/repositories.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { RemoteCause } from '../../slice/index.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import {
  classify,
  hasCredentials,
  isAmbiguous,
  isFromHttpProxy,
  type ResponseHead,
} from './classification.ts'
import { readExplanation } from './explanation.ts'
import type { UpstreamClientParts } from './upstream-client.ts'
import { IMPOSSIBLE_PATH } from './upstream-probe.ts'
import { failureOf, notFoundRemedy } from './upstream-refusal.ts'
import { viaHeader } from './via.ts'

export type ConnectionTestParts = Pick<UpstreamClientParts, 'remotes' | 'sleep'> & {
  readonly serverId: string
}

/**
 * Test timeout. It exceeds the transport's default timeout for each step of a request, because
 * those errors name the failed step.
 */
const TEST_MS_MAX = 15_000

const CAUSES = {
  dns: {
    problem: 'The DNS lookup failed',
    advice: 'Check the URL, or set an HTTP proxy',
    flags: '--url <address> or --http-proxy <address>',
  },
  tls: {
    problem: 'The TLS handshake failed',
    advice: 'Check the URL. If the certificate is signed by a private CA',
    flags: '--certificate-authority <file>',
  },
  proxy: {
    problem: 'The HTTP proxy failed',
    advice: "Check the proxy's address, password and rules",
    flags: '--http-proxy <address>',
  },
  password: {
    problem: 'Authentication failed',
    advice: 'Check the password or token',
    flags: '--username <name> --password',
  },
  connection: {
    problem: 'The connection failed',
    advice: 'Check the URL, or set an HTTP proxy',
    flags: '--url <address> or --http-proxy <address>',
  },
  response: {
    problem: 'The test request failed',
    advice: 'If this continues, check the URL',
    flags: '--url <address>',
  },
}

type Cause = keyof typeof CAUSES

export type ConnectionTest = UpstreamTest & { readonly cause?: Cause }

const CAUSE_BY_REMOTE_CAUSE: Readonly<Record<RemoteCause, Cause>> = {
  dns: 'dns',
  unreachable: 'connection',
  slow: 'connection',
  timeout: 'connection',
  certificate: 'tls',
  'not-tls': 'tls',
  tls: 'tls',
  denied: 'proxy',
  'slow-proxy': 'proxy',
  proxy: 'proxy',
  password: 'password',
  other: 'connection',
}

/**
 * Tests the connection by requesting a path that cannot exist. No real file is known yet, and
 * upstreams treat listing requests as scraping.
 */
export function testConnection(
  parts: ConnectionTestParts,
  proxy: ProxyRepository,
): Promise<ConnectionTest> {
  if (proxy.offline) {
    const message = `${proxy.url} was not tested, since the repository is offline.`
    return Promise.resolve({ result: 'offline', message })
  }
  const timeout = failedTest(proxy, 'connection', `no response within ${TEST_MS_MAX / 1_000} s`)
  return Promise.race([sendTest(parts, proxy), parts.sleep(TEST_MS_MAX).then(() => timeout)])
}

/**
 * Returns a failed test as an error for the upstream's status. It leaves out the URL and the
 * upstream's own words, since any reader may see the status.
 */
export function statusErrorOf({ cause }: ConnectionTest) {
  if (cause === undefined) return undefined
  const reason = `${CAUSES[cause].problem} in a connection test`
  return { reason, cause: cause === 'connection' ? 'unreachable' : cause }
}

async function sendTest(
  { remotes, sleep, serverId }: ConnectionTestParts,
  proxy: ProxyRepository,
): Promise<ConnectionTest> {
  const sent = await remotes.get(proxy, IMPOSSIBLE_PATH, viaHeader(proxy, serverId))
  if (!sent.ok) {
    const { reason, cause = 'other' } = sent.error
    const detail = cause === 'not-tls' ? 'the port does not use TLS' : reason
    return failedTest(proxy, CAUSE_BY_REMOTE_CAUSE[cause], detail)
  }
  const explanation = await readExplanation(sent.value, sleep)
  return interpretResponse(proxy, { ...sent.value, explanation })
}

function interpretResponse(proxy: ProxyRepository, response: ResponseHead): ConnectionTest {
  const { reason, explanation } = failureOf(response)
  const detail = explanation === undefined ? reason : `${reason}: "${explanation}"`
  if (isFromHttpProxy(response)) return failedTest(proxy, causeAtHttpProxy(response), detail)
  switch (classify(response, { proxy, path: IMPOSSIBLE_PATH, knownFile: 'unknown' })) {
    case 'not-found': {
      const caveat = hasCredentials(proxy)
        ? ' Some servers also return this status for a wrong password.'
        : ''
      const message = `${proxy.url} is reachable, and returns ${response.status} for a missing file.`
      return { result: 'reachable', message: message + caveat }
    }
    case 'denied': {
      const test = failedTest(proxy, 'password', detail)
      if (!isAmbiguous(response)) return test
      return { ...test, advice: `${test.advice}. ${notFoundRemedy(proxy, response.status)}` }
    }
    case 'found':
      return failedTest(
        proxy,
        'response',
        'it returned 200 for a missing file, which suggests a sign-in page',
      )
    default:
      return failedTest(proxy, 'response', detail)
  }
}

/** Distinguishes an HTTP proxy that rejects the request from one that cannot reach the upstream. */
function causeAtHttpProxy({ headers }: ResponseHead): Cause {
  const code = headers['x-squid-error'] ?? ''
  if (code.startsWith('ERR_DNS_FAIL')) return 'dns'
  return code.startsWith('ERR_CONNECT_FAIL') ? 'connection' : 'proxy'
}

function failedTest({ name, url }: ProxyRepository, cause: Cause, detail: string): ConnectionTest {
  const { problem, advice, flags } = CAUSES[cause]
  const command = `aether repo set ${shellWord(name)}`
  return {
    result: 'failed',
    cause,
    message: `${problem} for ${url}: ${detail.trim()}.`,
    advice: `${advice}: ${command} ${flags}`,
  }
}
