import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { TokenCipher } from '../../../../src/node/access/token-cipher.ts'
import { OidcProvider } from '../../../../src/node/access/users/oidc.ts'
import { whyOpenToAnyone } from '../../../../src/node/access/users/open-issuers.ts'
import { SignInSection } from '../../../../src/node/access/users/settings.ts'
import { hostReplicated } from '../../../cluster/control/replicated-host.ts'
import { startStandIn } from '../provider-stand-in.ts'

const ALICE = { preferred_username: 'alice', email: 'alice@acme.test', groups: ['acme'] }

/** What a company has to set for each provider. */
const SETTINGS = {
  google: { usernameClaim: 'email', requiredClaims: ['hd=acme.test'] },
  gitlab: { requiredGroups: ['acme', 'partners'] },
  entra: {},
  dex: {},
}

async function connect(name: keyof typeof SETTINGS, given: object = SETTINGS[name]) {
  const standIn = await startStandIn(name, { hasRealIssuer: true })
  const host = hostReplicated(1)
  onTestFinished(async () => {
    standIn.close()
    await host.close()
  })
  const { issuer, secretFile: clientSecretFile } = standIn
  const oidc = { issuer, clientId: 'aether', clientSecretFile, ...given }
  const settings = SignInSection.parse({ oidc }).oidc
  const cipher = new TokenCipher({ control: host.tenant, newRequestId: () => 'one' }, 'key')
  const provider = new OidcProvider(settings, cipher)
  const signIn = async (claims: object = { ...ALICE, hd: 'acme.test' }) => {
    standIn.accounts.set('1', claims)
    const [state, codeVerifier] = ['s'.repeat(43), 'v'.repeat(43)]
    const codeChallenge = hash('sha256', codeVerifier, 'base64url')
    const request = { redirectUri: 'https://repo.test/callback', state, codeChallenge }
    const url = `${(await provider.authorizationUrl(request)).value}&login_hint=1`
    const { headers } = await standIn.fetch(url, { redirect: 'manual' })
    return provider.signIn({ callbackUrl: headers.get('location'), state, codeVerifier })
  }
  return { standIn, provider, signIn }
}

test.each(Object.keys(SETTINGS))('%s confirms a person until they have left', async (name) => {
  const { standIn, provider, signIn } = await connect(name)
  const { value: account } = await signIn()
  expect(provider.canRecheck(account)).toBe(true)
  expect(await provider.recheck(account)).toMatchObject({ kind: 'active', groups: ['acme'] })
  standIn.accounts.clear()
  expect(await provider.recheck(account)).toMatchObject({
    kind: 'refused',
    reason: expect.stringMatching(/^the provider returned \w+[^\n]*\w$/),
  })
})

test.each([
  ['dex', ['basic', 'basic']],
  ['google', ['basic', 'post', 'post']],
  ['gitlab', ['basic', 'post', 'post']],
])('%s gets the secret by %j', async (name, expected) => {
  const { standIn, provider, signIn } = await connect(name)
  await provider.recheck((await signIn()).value)
  expect(standIn.authentications).toEqual(expected)
})

test.each(['google', 'gitlab'])('a wrong secret at %s is named', async (name) => {
  const { standIn, signIn } = await connect(name)
  writeFileSync(standIn.secretFile, 'wrong')
  expect((await signIn()).error).toEqual({
    kind: 'unavailable',
    reason: expect.stringContaining('invalid_client'),
  })
})

test.each([
  [500, { error: 'invalid_request' }],
  [429, { error: 'too_many_requests' }],
  [403, { error: 'blocked_by_firewall' }],
  [401, { error: 'invalid_client' }],
  [400, { error: 'unauthorized_client' }],
  [400, { error: 'temporarily_unavailable' }],
  [400, 'no error of OAuth'],
])('the answer %i %j says nothing about the person', async (status, body) => {
  const { standIn, provider, signIn } = await connect('dex')
  const { value: account } = await signIn()
  standIn.failure = [status, body]
  expect((await provider.recheck(account)).kind).toBe('unavailable')
})

test('an account of another provider is refused, also without a refresh token', async () => {
  const { provider } = await connect('dex')
  const account = { name: 'alice', subject: 'ldap 1', groups: [] }
  expect(provider.canRecheck(account)).toBe(true)
  expect((await provider.recheck(account)).kind).toBe('refused')
})

test.each([
  ['google', { hd: 'evil.test' }, 'required_claims'],
  ['google', { hd: undefined }, 'required_claims'],
  ['gitlab', { groups: ['acme-evil'] }, 'required_groups'],
])('%s refuses an account with %j, now and later', async (name, other, setting) => {
  const { provider, signIn } = await connect(name)
  const { value: account } = await signIn()
  const reason = expect.stringContaining(setting)
  expect((await signIn({ ...ALICE, ...other })).error).toEqual({ kind: 'rejected', reason })
  expect(await provider.recheck(account)).toMatchObject({ kind: 'refused', reason })
})

test('an email address that is not verified fulfils no requirement', async () => {
  const { signIn } = await connect('dex', { requiredClaims: ['email=*@acme.test'] })
  expect((await signIn(ALICE)).ok).toBe(true)
  expect((await signIn({ ...ALICE, email_verified: false })).error.kind).toBe('rejected')
})

test.each([
  ['google', {}, 'required_claims = ["hd='],
  ['google', { requiredClaims: ['email_verified=true', 'hd=*'] }, 'required_claims = ["hd='],
  ['gitlab', {}, 'required_groups = ['],
  ['gitlab', { clientSecretFile: undefined }, 'required_groups = ['],
])('%s with %j lets nobody in', async (name, given, remedy) => {
  const { provider } = await connect(name, given)
  const refusal = { kind: 'rejected', reason: expect.stringContaining(remedy) }
  const state = 's'.repeat(43)
  const request = { redirectUri: 'https://repo.test/callback', state, codeChallenge: state }
  expect((await provider.authorizationUrl(request)).error).toEqual(refusal)
  const callbackUrl = `${request.redirectUri}?state=${state}&code=1`
  expect((await provider.signIn({ callbackUrl, state, codeVerifier: state })).error).toEqual(
    refusal,
  )
})

test.each([
  ['https://gitlab.acme.test', false],
  ['https://login.microsoftonline.com/tenant/v2.0', false],
  ['https://login.microsoftonline.com/common/v2.0', true],
  ['https://login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0', true],
])('without requirements, %s admits anyone: %s', (issuer, isOpen) => {
  const { oidc } = SignInSection.parse({ oidc: { issuer, clientId: 'aether' } })
  expect(whyOpenToAnyone(oidc) !== undefined).toBe(isOpen)
})

test('Entra ID is asked for consent only if the settings say so', async () => {
  const { signIn } = await connect('entra', { promptConsent: true })
  expect((await signIn()).error.reason).toContain('access_denied')
})

test('the overage of Entra ID is named, at the sign-in and when it begins later', async () => {
  const { provider, signIn } = await connect('entra')
  const { value: account } = await signIn()
  const groups = Array.from({ length: 201 }, (_, at) => `group-${at}`)
  const missing = { groups: [], warning: expect.stringContaining('overage') }
  expect((await signIn({ ...ALICE, groups })).value).toMatchObject(missing)
  expect(await provider.recheck(account)).toMatchObject(missing)
})

test.each([
  ['realm_access.roles', ['dev'], undefined],
  ['resource_access.repo.test.roles', ['ops'], undefined],
  ['https://acme.test/teams', ['web'], undefined],
  ['realm_access', [], expect.stringContaining('is not a list of names')],
  ['realm_access.rules', [], expect.stringContaining('not send the claim realm_access.rules')],
])('groups_claim = %s gives %j', async (groupsClaim, groups, warning) => {
  const { signIn } = await connect('dex', { groupsClaim })
  const signedIn = await signIn({
    ...ALICE,
    realm_access: { roles: ['dev'] },
    resource_access: { 'repo.test': { roles: ['ops'] } },
    'https://acme.test/teams': ['web'],
  })
  expect(signedIn.value).toMatchObject({ groups, warning })
})
