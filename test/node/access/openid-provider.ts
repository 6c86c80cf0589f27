import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { PassThrough, Writable } from 'node:stream'
import Provider from 'oidc-provider'
import { runCli } from '../../../src/cli/program.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const LIFETIMES = ['Interaction', 'Session', 'Grant', 'AccessToken', 'RefreshToken', 'IdToken']

/** The package `oidc-provider` on loopback. It replaces a refresh token with each use. */
export async function startProvider(serverUrls: readonly string[]) {
  /** The claims of each account, by its `sub`. */
  const accounts = new Map<string, object>()
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}`
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 })
  const provider = new Provider(url, {
    clients: [
      {
        client_id: 'aether',
        client_secret: 'client secret',
        grant_types: ['authorization_code', 'refresh_token'],
        redirect_uris: serverUrls.map((each) => `${each}/api/v1/sign-in/callback`),
      },
    ],
    claims: { profile: ['preferred_username'], groups: ['groups'] },
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
    cookies: { keys: ['for tests'] },
    ttl: Object.fromEntries(LIFETIMES.map((name) => [name, 3_600])),
    rotateRefreshToken: true,
    findAccount: (_, sub) =>
      accounts.has(sub)
        ? { accountId: sub, claims: () => ({ sub, ...accounts.get(sub) }) }
        : undefined,
  })
  const secretFile = join(temporaryDirectory(), 'secret')
  writeFileSync(secretFile, 'client secret\n')
  const handle = provider.callback()
  const state = {
    accounts,
    isDown: false,
    /** Requests that were refused while it was down, and refresh tokens that were used. */
    refused: 0,
    refreshes: 0,
    refreshTokens: [],
    settings: `[sign_in.oidc]
      issuer = "${url}"
      client_id = "aether"
      client_secret_file = "${secretFile}"\n`,
    close() {
      server.close()
      server.closeAllConnections()
    },
  }
  provider.on('refresh_token.saved', ({ jti }) => state.refreshTokens.push(jti))
  provider.on('refresh_token.consumed', () => state.refreshes++)
  server.on('request', (request, response) => {
    if (!state.isDown) return handle(request, response)
    state.refused += 1
    response.writeHead(503).end()
  })
  return state
}

/** Does what a browser does: follows redirects with cookies, signs in, consents. The last page. */
export async function browse(start: string, sub: string): Promise<string> {
  const cookies = new Map<string, string>()
  let [url, body] = [`${start}&login_hint=${sub}`, undefined]
  for (;;) {
    const headers = { Cookie: [...cookies.values()].join('; ') }
    const response = await fetch(url, {
      method: body ? 'POST' : 'GET',
      body,
      headers,
      redirect: 'manual',
    })
    for (const line of response.headers.getSetCookie()) {
      cookies.set(line.split('=')[0], line.split(';')[0])
    }
    const page = await response.text()
    const location = response.headers.get('location')
    const [, prompt] = /name="prompt" value="(\w+)"/.exec(page) ?? []
    const [, action] = /<form [^>]*action="([^"]+)"/.exec(page) ?? []
    if (location === null && action === undefined) return page
    url = new URL(location ?? action.replaceAll('&amp;', '&'), url).href
    const fields = { prompt, login: sub, username: sub, password: 'any' }
    body = location === null ? new URLSearchParams(fields) : undefined
  }
}

/** Runs `aether login`, opens the URL that it prints, and pastes the page's last line if asked. */
export async function login(actor, sub: string, ...flags: string[]) {
  const stdin = new PassThrough()
  let output = ''
  const write = (chunk, _encoding, done) => {
    output += chunk
    const [url] = /http:\S+code_challenge\S+/.exec(`${chunk}`) ?? []
    if (url) void browse(url, sub).then((page) => stdin.end(`${page.trim().split('\n').at(-1)}\n`))
    done()
  }
  const [stdout, stderr] = [new Writable({ write }), new Writable({ write })]
  const environment = { stdin, stdout, stderr, env: actor.env, cwd: actor.home }
  return { exitCode: await runCli(['login', ...flags], environment), output }
}
