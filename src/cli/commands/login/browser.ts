import { spawn } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { API_ROOT } from '../../../api-types/endpoint.ts'
import {
  finishSignIn,
  type SignedIn,
  signInCallback,
  startSignIn,
} from '../../../api-types/users.ts'
import { err, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'
import { promptLine } from '../../input/prompt.ts'
import type { CliEnvironment } from '../../session/session.ts'

/** Sign-in timeout. It leaves the user time to find a password and a second factor. */
const SIGN_IN_TIMEOUT_MS = 10 * 60_000

/**
 * A receiver for the identity provider's response. `receive` returns the callback's query string,
 * or an empty string if no response arrives.
 */
type Receiver = { readonly state: string; receive(): Promise<string>; close(): void }

/**
 * Signs in with OpenID Connect. The server's callback redirects the browser to a local port of this
 * process. If the browser is on another machine, the callback displays the response for the user to
 * paste.
 */
export async function signInWithBrowser(
  server: Server,
  wantsBrowser: boolean,
  environment: CliEnvironment,
): Promise<Result<SignedIn, Failure>> {
  const isLocal = wantsBrowser && !environment.env['SSH_CONNECTION']
  const receiver = isLocal ? await receiveOnLoopback() : receiveByPaste(environment)
  try {
    const { state } = receiver
    const codeVerifier = randomText()
    const codeChallenge = hash('sha256', codeVerifier, 'base64url')
    const redirectUri = server.url + API_ROOT + signInCallback.path
    const query = { redirectUri, state, codeChallenge }
    const started = await callApi(server, startSignIn, { query })
    if (!started.ok) return started
    const { href } = new URL(started.value.url)
    environment.stderr.write(`Sign in at:\n\n  ${href}\n\n`)
    if (isLocal && environment.stderr.isTTY === true) openBrowser(href)
    const callbackParams = new URLSearchParams(await receiver.receive())
    if (callbackParams.get('state') !== state) {
      return err(refused('no sign-in response was received', 'Try again: aether login'))
    }
    const body = { callbackUrl: `${redirectUri}?${callbackParams}`, state, codeVerifier }
    return await callApi(server, finishSignIn, { body })
  } finally {
    receiver.close()
  }
}

function receiveByPaste(environment: CliEnvironment): Receiver {
  const question = 'After signing in, paste the line shown in the browser: '
  const receive = async () => (await promptLine(question, environment)).trim()
  return { state: randomText(), receive, close: () => {} }
}

async function receiveOnLoopback(): Promise<Receiver> {
  const listener = createServer().listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = listener.address() as AddressInfo
  // The server's callback reads the port from the state, to redirect the browser to this process.
  const state = `${port}.${randomText()}`
  const { promise: callbackQuery, resolve } = Promise.withResolvers<string>()
  const timer = setTimeout(() => resolve(''), SIGN_IN_TIMEOUT_MS)
  listener.on('request', ({ url = '' }, response) => {
    const query = url.slice(url.indexOf('?') + 1)
    const isCallback = new URLSearchParams(query).get('state') === state
    const headers = { 'Content-Type': 'text/plain; charset=utf-8', Connection: 'close' }
    response.writeHead(isCallback ? 200 : 404, headers)
    response.end(isCallback ? 'You can close this page, and return to the terminal.\n' : '')
    if (isCallback) resolve(query)
  })
  const close = () => {
    clearTimeout(timer)
    listener.close()
    // Browsers open connections in advance, which would keep this process alive.
    listener.closeAllConnections()
  }
  return { state, receive: () => callbackQuery, close }
}

/** Opens the URL without invoking a shell. Errors are ignored, since the URL is also printed. */
function openBrowser(url: string): void {
  const commands: Partial<Record<NodeJS.Platform, string[]>> = {
    darwin: ['open'],
    win32: ['rundll32', 'url.dll,FileProtocolHandler'],
  }
  const [command = 'xdg-open', ...args] = commands[process.platform] ?? []
  spawn(command, [...args, url], { stdio: 'ignore', detached: true })
    .on('error', () => {})
    .unref()
}

function randomText(): string {
  return randomBytes(32).toString('base64url')
}
