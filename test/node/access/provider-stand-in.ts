import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import {
  createServer as createTlsServer,
  getCACertificates,
  setDefaultCACertificates,
} from 'node:tls'
import { generateKeyPair, SignJWT } from 'jose'
import { vi } from 'vitest'
import { issueCertificate } from '../../support/fixture/certificate.ts'
import { startHttpProxy } from '../../support/fixture/http-proxy.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/**
 * Where real providers differ from each other and from the standard. `refusal` is the answer to the
 * refresh token of someone who has left.
 */
const PROVIDERS = {
  google: {
    issuer: 'https://accounts.google.com',
    scopes: ['openid', 'email', 'profile'],
    secret: 'GOCSPX-a_b',
    decodesBasic: false,
    issuesRefreshToken: (query) =>
      query.get('access_type') === 'offline' && query.get('prompt') === 'consent',
    refusal: { error: 'invalid_grant', error_description: 'Token has been expired or revoked.' },
  },
  gitlab: {
    issuer: 'https://gitlab.com',
    scopes: ['api', 'openid', 'profile', 'email'],
    secret: 'gloas-0123',
    decodesBasic: false,
    challenge: 'Bearer realm="Doorkeeper", error="invalid_client"',
    onlyInUserInfo: ['groups'],
    issuesRefreshToken: () => true,
    refusal: { error: 'invalid_grant' },
  },
  entra: {
    issuer: 'https://login.microsoftonline.com/tenant/v2.0',
    metadata: { cloud_instance_name: 'microsoftonline.com' },
    scopes: ['openid', 'profile', 'email', 'offline_access'],
    secret: 'a~b.c-d',
    refusesConsent: true,
    groupsMax: 200,
    refusal: {
      error: 'interaction_required',
      error_description: 'AADSTS50076: Use multi-factor authentication.\r\nTrace ID: 1',
    },
  },
  dex: {
    issuer: 'https://dex.test',
    scopes: ['openid', 'email', 'groups', 'profile', 'offline_access'],
    secret: 'a-b',
    refusal: { error: 'invalid_request', error_description: 'Refresh token expired.' },
  },
}

/**
 * A provider on loopback that behaves as the named one. With `hasRealIssuer` it calls itself by
 * that one's URL, and is reached through an HTTP proxy. The person is the `login_hint`.
 */
export async function startStandIn(name: keyof typeof PROVIDERS, { hasRealIssuer = false } = {}) {
  const behaviour = { decodesBasic: true, onlyInUserInfo: [], ...PROVIDERS[name] }
  const { privateKey } = await generateKeyPair('ES256')
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, url)
    const form = new URLSearchParams(await text(request))
    const [status, body, headers] = await answer(pathname, searchParams, form, request.headers)
    response.writeHead(status, { 'Content-Type': 'application/json', ...headers })
    response.end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}`
  const issuer = hasRealIssuer ? behaviour.issuer : url
  const secretFile = join(temporaryDirectory(), 'secret')
  writeFileSync(secretFile, behaviour.secret)
  const stopProxy = hasRealIssuer ? await routeThroughProxy(issuer, server) : undefined
  const standIn = {
    issuer,
    secretFile,
    settings: `[sign_in.oidc]\nissuer = "${issuer}"\nclient_id = "aether"\nclient_secret_file = "${secretFile}"\n`,
    /** The claims of each account, by its `sub`. */
    accounts: new Map<string, object>(),
    /** The status and the body with which the token endpoint fails, if it does. */
    failure: undefined,
    /** How the client has sent its secret, for each request. */
    authentications: [],
    /** Sends every request here, whatever its host. */
    fetch(target, options) {
      const { pathname, search } = new URL(target)
      return fetch(url + pathname + search, options)
    },
    close() {
      stopProxy?.()
      server.close()
      server.closeAllConnections()
    },
  }

  async function answer(path, query, form, { authorization }) {
    switch (path.split('/').at(-1)) {
      case 'authorize':
        return [302, {}, { Location: `${query.get('redirect_uri')}?${authorize(query)}` }]
      case 'token':
        return standIn.failure ?? refuseClient(form, authorization) ?? grant(form)
      case 'userinfo': {
        const sub = authorization.replace('Bearer ', '')
        const claims = standIn.accounts.get(sub)
        return [200, { sub, ...pick(claims, (claim) => behaviour.onlyInUserInfo.includes(claim)) }]
      }
      default:
        return [200, metadata()]
    }
  }

  function metadata() {
    return {
      issuer,
      authorization_endpoint: `${issuer}/authorize`,
      token_endpoint: `${issuer}/token`,
      userinfo_endpoint: `${issuer}/userinfo`,
      scopes_supported: behaviour.scopes,
      token_endpoint_auth_methods_supported: ['client_secret_post', 'client_secret_basic'],
      id_token_signing_alg_values_supported: ['ES256'],
      ...behaviour.metadata,
    }
  }

  function authorize(query) {
    const state = query.get('state')
    if (behaviour.refusesConsent && query.get('prompt') === 'consent') {
      return new URLSearchParams({ state, error: 'access_denied' })
    }
    const isOffline =
      behaviour.issuesRefreshToken?.(query) ?? query.get('scope').includes('offline_access')
    const code = { sub: query.get('login_hint'), nonce: query.get('nonce'), isOffline }
    return new URLSearchParams({ state, code: JSON.stringify(code) })
  }

  function refuseClient(form, authorization) {
    standIn.authentications.push(authorization === undefined ? 'post' : 'basic')
    const basic = authorization && atob(authorization.replace('Basic ', '')).split(':')[1]
    const inHeader = basic && behaviour.decodesBasic ? decodeURIComponent(basic) : basic
    const secret = inHeader ?? form.get('client_secret')
    const isPublicClient = secret === null
    if (isPublicClient || secret === behaviour.secret) return undefined
    const headers = behaviour.challenge && { 'WWW-Authenticate': behaviour.challenge }
    return [401, { error: 'invalid_client' }, headers]
  }

  async function grant(form) {
    const { sub, nonce, isOffline } = JSON.parse(form.get('code') ?? form.get('refresh_token'))
    if (!standIn.accounts.has(sub)) return [400, behaviour.refusal]
    const idToken = await new SignJWT({ iss: issuer, aud: 'aether', sub, nonce, ...idClaims(sub) })
      .setProtectedHeader({ alg: 'ES256' })
      .setIssuedAt()
      .setExpirationTime('30d')
      .sign(privateKey)
    const tokens = { token_type: 'Bearer', access_token: sub, id_token: idToken }
    return [200, { ...tokens, refresh_token: isOffline ? JSON.stringify({ sub }) : undefined }]
  }

  function idClaims(sub: string) {
    const claims = pick(standIn.accounts.get(sub), (it) => !behaviour.onlyInUserInfo.includes(it))
    const isOverage = claims.groups?.length > behaviour.groupsMax
    return isOverage ? { ...claims, groups: undefined, _claim_names: { groups: 'src1' } } : claims
  }

  return standIn
}

/** Sends the HTTPS requests of this process to `server`, which gets a certificate for `issuer`. */
async function routeThroughProxy(issuer: string, server) {
  const { cert, key } = issueCertificate(new URL(issuer).hostname)
  const tls = createTlsServer({ cert, key }, (socket) => server.emit('connection', socket))
  await once(tls.listen(0, '127.0.0.1'), 'listening')
  const proxy = await startHttpProxy(tls.address().port)
  const defaultCas = getCACertificates('default')
  setDefaultCACertificates([cert])
  vi.stubEnv('https_proxy', proxy.url)
  vi.stubEnv('no_proxy', 'localhost')
  vi.stubEnv('AETHER_USE_ENV_PROXY', '1')
  return () => {
    vi.unstubAllEnvs()
    setDefaultCACertificates(defaultCas)
    proxy.close()
    tls.close()
  }
}

function pick(claims: object, isKept: (name: string) => boolean) {
  return Object.fromEntries(Object.entries(claims).filter(([name]) => isKept(name)))
}
