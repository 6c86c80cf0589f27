/** Finds or creates the cluster's account at an authority (RFC 8555, section 7.3). */
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { exportJWK, FlattenedSign } from 'jose'
import { encodeJson } from '../../base/json.ts'
import { type Account, AcmeClient, locationOf, parseReply, readDirectory } from './client.ts'
import { AccountState, AcmeError } from './messages.ts'
import { type Authority, type Binding, readBindingKey } from './settings.ts'

const BINDING_NEEDED =
  'the authority needs an external account binding: set acme_eab_key_id and acme_eab_key_file'

type Identity = {
  readonly key: string
  /** The account's URL, if it has been opened before. */
  readonly url?: string | undefined
  readonly version: string
}

/** Finds the account of `key`, or creates it and thereby agrees to the authority's terms. */
export async function openAccount(
  authority: Authority,
  { key, url, version }: Identity,
  signal: AbortSignal,
): Promise<Required<Account>> {
  // RFC 8555, section 6.1, asks for the versions of the client and of its HTTP software.
  const userAgent = `Aether/${version} Node.js/${process.versions.node}`
  const endpoints = await readDirectory(authority.directory, userAgent, signal)
  const unregistered = { userAgent, endpoints, key: createPrivateKey(key) }
  // Some authorities refuse a second registration, even one that only looks for the account.
  const known = url ? await new AcmeClient({ ...unregistered, url }, signal).find(url) : undefined
  const reply = known ?? (await register(new AcmeClient(unregistered, signal), authority))
  const account = { ...unregistered, url: known?.url ?? locationOf(reply) }
  const contact = contactOf(authority)
  if (contact === undefined || reply.status === 201) return account
  // An existing account ignores the contact in a registration.
  const isCurrent = `${parseReply(AccountState, reply).contact}` === `${contact}`
  if (!isCurrent) await new AcmeClient(account, signal).post(account.url, { contact })
  return account
}

async function register(client: AcmeClient, authority: Authority) {
  const { newAccount, meta } = client.account.endpoints
  const { binding } = authority
  const request = { termsOfServiceAgreed: true, contact: contactOf(authority) }
  if (binding === undefined && !meta?.externalAccountRequired) {
    return client.post(newAccount, request)
  }
  // Some bindings work only once, or expire, so an existing account does without.
  try {
    return await client.post(newAccount, { onlyReturnExisting: true })
  } catch (cause) {
    if (!(cause instanceof AcmeError && cause.isFinal)) throw cause
  }
  if (binding === undefined) throw new AcmeError('refused', BINDING_NEEDED)
  const externalAccountBinding = await signBinding(client.account, binding)
  return client.post(newAccount, { ...request, externalAccountBinding })
}

function contactOf({ email }: Authority): string[] | undefined {
  return email === undefined ? undefined : [`mailto:${email}`]
}

async function signBinding({ endpoints, key }: Account, { keyId, keyFile }: Binding) {
  const macKey = readBindingKey(keyFile)
  if (!macKey.ok) throw new AcmeError('unavailable', macKey.error)
  return new FlattenedSign(encodeJson(await exportJWK(createPublicKey(key))))
    .setProtectedHeader({ alg: 'HS256', kid: keyId, url: endpoints.newAccount })
    .sign(macKey.value)
}
