import type { RequestError, Response } from 'got'
import { describeRoute } from '../outbound/transport.ts'
import type { Failure } from './failure.ts'

type ErrorResponse = Pick<Response, 'statusCode' | 'statusMessage' | 'body' | 'url'> & {
  readonly request: { readonly options: { readonly method: string } }
}

/**
 * Converts an error response into a failure, with the server's message and advice if it sent any.
 */
export function responseFailure(response: ErrorResponse, token: string | undefined): Failure {
  const { statusCode, statusMessage = '' } = response
  const problem = readProblem(response.body)
  const serverMessage = problem.detail ?? problem.title ?? (statusMessage || 'no reason given')
  const clean = (text: string) => printable(withoutToken(text, token))
  // Only Aether's own API sends multi-line messages.
  const isAetherApi = response.url.includes('/api/v1/')
  const [first = '', ...more] = isAetherApi ? serverMessage.split('\n') : [serverMessage]
  const lines = [...more, ...problem.faults].map(clean)
  const request = `${statusCode} for ${response.request.options.method} ${response.url}`
  return {
    kind: 'refused',
    message: lines.length > 0 ? clean(first) : `${clean(first)} (${request})`,
    ...(lines.length > 0 && { lines }),
    next: problem.next === undefined ? advice(response, serverMessage, token) : clean(problem.next),
    statusCode,
  }
}

/** Converts a connection error into a failure with advice. */
export function connectionFailure(
  serverUrl: string,
  { code, message }: Pick<RequestError, 'code' | 'message'>,
): Failure {
  const route = describeRoute({ client: 'command-line', env: process.env }, serverUrl)
  const failure = (text: string, next: string): Failure => {
    return { kind: 'no-connection', message: text, next: route ? `${route}. ${next}` : next }
  }
  if (INTERRUPTED_CODES.has(code)) {
    const tlsHint = serverUrl.startsWith('http:') ? ' If the server uses TLS, use https://.' : ''
    return failure(`the connection to ${serverUrl} was interrupted`, `Try again.${tlsHint}`)
  }
  if (code === 'EPROTO') {
    return failure(
      `cannot establish a TLS connection to ${serverUrl}`,
      'If the server does not use TLS, use http://.',
    )
  }
  if (/CERT|SIGNATURE|TLS/.test(code)) {
    return failure(
      `the certificate of ${serverUrl} is not trusted: ${printable(message)}`,
      CERTIFICATE_ADVICE[code] ??
        'Set NODE_EXTRA_CA_CERTS to a file that contains its CA certificate.',
    )
  }
  return failure(
    `no response from ${serverUrl}: ${UNREACHABLE_REASONS[code] ?? printable(message)}`,
    'Start a server with aether start, or specify another server with --server <url> or AETHER_SERVER.',
  )
}

/** Advice for certificate errors that adding a CA would not fix. */
const CERTIFICATE_ADVICE: Readonly<Record<string, string>> = {
  ERR_TLS_CERT_ALTNAME_INVALID: "Use the host name in the server's certificate.",
  CERT_HAS_EXPIRED: 'The server certificate must be renewed.',
}

const INTERRUPTED_CODES: ReadonlySet<string> = new Set([
  'ECONNRESET',
  'EPIPE',
  'ERR_HTTP_CONTENT_LENGTH_MISMATCH',
  'ERR_STREAM_PREMATURE_CLOSE',
])

const UNREACHABLE_REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS lookup failure',
  EHOSTUNREACH: 'the host cannot be reached',
  ENETUNREACH: 'the network cannot be reached',
  ETIMEDOUT: 'timed out',
}

/** Maximum length of a server message to print to the terminal. */
const MESSAGE_LENGTH_MAX = 2_000

type ProblemDetails = {
  readonly detail?: string
  readonly title?: string
  readonly next?: string
  /** The errors in a submitted file, each with its line number. */
  readonly faults: readonly string[]
}

function readProblem(body: unknown): ProblemDetails {
  try {
    const problem: unknown = JSON.parse(String(body))
    if (typeof problem !== 'object' || problem === null) return { faults: [] }
    const entries = Object.entries(problem).filter(([, value]) => typeof value === 'string')
    const faults = 'faults' in problem && Array.isArray(problem.faults) ? problem.faults : []
    return { ...Object.fromEntries(entries), faults: faults.map(faultText) }
  } catch {
    return { faults: [] }
  }
}

function faultText(fault: { readonly line?: unknown; readonly detail?: unknown }): string {
  const location = typeof fault?.line === 'number' ? `line ${fault.line}: ` : ''
  return `  ${location}${fault?.detail}`
}

function advice(
  { statusCode, url, body }: ErrorResponse,
  serverMessage: string,
  token: string | undefined,
): string | undefined {
  if (statusCode === 401) {
    return token === undefined
      ? 'Set AETHER_TOKEN (or --token).'
      : 'Check AETHER_TOKEN (or --token) and --server.'
  }
  if (statusCode === 403) {
    // A repository also returns 403 if an upstream denies it a file. Another token would not help.
    const { title = 'Forbidden' } = readProblem(body)
    if (!title.startsWith('Forbidden') || !/\btoken\b/.test(serverMessage)) return undefined
    const alternative = url.includes('/repository/') ? ', or another --repository' : ''
    return `Use a token with the required permission${alternative}.`
  }
  if (statusCode === 413)
    return 'The file exceeds the size limit of the server or its reverse proxy.'
  if (statusCode === 421) return "Add the host name to the server's `hosts` setting."
  if (statusCode === 507) {
    // A quota error already includes its own advice.
    return /\bquota\b/.test(serverMessage) ? undefined : 'Free up disk space on the server.'
  }
  if (statusCode >= 500) return 'See the server log for details.'
  return undefined
}

function withoutToken(text: string, token: string | undefined): string {
  return token === undefined ? text : text.replaceAll(token, '***')
}

/** Truncates text and removes control characters, which could move the cursor or change colours. */
function printable(text: string): string {
  return text.slice(0, MESSAGE_LENGTH_MAX).replace(/\p{Cc}+/gu, ' ')
}
