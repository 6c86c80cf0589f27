import type { RequestError, Response } from 'got'
import * as z from 'zod/mini'
import { parseJson } from '../base/json.ts'
import { readServiceState } from '../base/local-access.disk.ts'
import { IS_CLIENT } from '../base/program-version.disk.ts'
import { describeRoute } from '../outbound/transport.ts'
import { ACTIONS } from '../slice/index.ts'
import type { Failure, ServerProblem } from './failure.ts'

type ErrorResponse = Pick<Response, 'statusCode' | 'statusMessage' | 'url'> & {
  readonly body?: unknown
  readonly request: { readonly options: { readonly method: string } }
}

/**
 * Converts an error response into a failure, with the server's message and advice if it sent any.
 */
export function responseFailure(response: ErrorResponse, token: string | undefined): Failure {
  const { statusCode, statusMessage = '' } = response
  const problem = readProblem(response.body)
  const statusText = statusMessage || 'no reason given'
  const serverMessage = problem.detail ?? problem.title ?? statusText
  const clean = (text: string) => printable(withoutToken(text, token))
  // Only Aether's own API sends multi-line messages.
  const isAetherApi = response.url.includes('/api/v1/')
  const [firstLine = '', ...otherLines] = isAetherApi ? serverMessage.split('\n') : [serverMessage]
  const faults = problem.faults.map(({ kind, line, detail }) => {
    return { kind, line, detail: clean(detail) }
  })
  const lines = [...otherLines.map(clean), ...faults.map(faultText)]
  const request = `${statusCode} for ${response.request.options.method} ${response.url}`
  const cause = problem.kind
  // People paste a command up to the end of its line.
  const isComplete = lines.length > 0 || firstLine.includes(': aether ')
  return {
    kind: 'refused',
    message: isComplete ? clean(firstLine) : `${clean(firstLine)} (${request})`,
    ...(lines.length > 0 && { lines }),
    next: problem.next === undefined ? advice(response, cause, token) : clean(problem.next),
    statusCode,
    cause: cause && clean(cause),
    problem: { detail: clean(firstLine), needed: problem.needed, faults },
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
    `${localServerAdvice()}, or specify another server with --server <url> or AETHER_SERVER.`,
  )
}

function localServerAdvice(): string {
  const service = readServiceState()
  if (service === undefined) {
    return IS_CLIENT
      ? 'Sign in with aether login --server <url>'
      : 'Start a server with aether start'
  }
  return service.url === undefined
    ? "Start this machine's service with sudo systemctl start aether"
    : `Use this machine's service at ${service.url}`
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

const Text = z.catch(z.optional(z.string()), undefined)

const Needed = z.object({ action: z.enum(ACTIONS), repository: Text, groupId: Text })

const Fault = z.object({
  kind: Text,
  line: z.catch(z.optional(z.number()), undefined),
  detail: z.string(),
})

/** A problem document. Any server or proxy may have sent it, so malformed fields are ignored. */
const ProblemDocument = z.object({
  kind: Text,
  title: Text,
  detail: Text,
  next: Text,
  needed: z.catch(z.optional(Needed), undefined),
  faults: z.catch(z.array(Fault), []),
})

function readProblem(body: unknown): z.output<typeof ProblemDocument> {
  return ProblemDocument.safeParse(parseJson(String(body))).data ?? { faults: [] }
}

function faultText({ line, detail }: ServerProblem['faults'][number]): string {
  return line === undefined ? `  ${detail}` : `  line ${line}: ${detail}`
}

function advice(
  { statusCode, url }: ErrorResponse,
  cause: string | undefined,
  token: string | undefined,
): string | undefined {
  if (statusCode === 401) {
    return token === undefined
      ? 'Set AETHER_TOKEN (or --token).'
      : 'Check AETHER_TOKEN (or --token) and --server.'
  }
  if (statusCode === 403) {
    // A repository also returns 403 if an upstream denies it a file. Another token would not help.
    if (cause !== 'forbidden') return undefined
    const alternative = url.includes('/repository/') ? ', or another --repository' : ''
    return `Use a token with the required permission${alternative}.`
  }
  if (statusCode === 413) {
    return 'The file exceeds the size limit of the server or its reverse proxy.'
  }
  if (statusCode === 421) return "Add the host name to the server's `hosts` setting."
  if (statusCode === 507) {
    // A quota error already includes its own advice.
    return cause === 'quota' ? undefined : 'Free up disk space on the server.'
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
