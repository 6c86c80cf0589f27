import { readFile } from 'node:fs/promises'
import { connect, isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { Client, type Entry, escapeFilter, InvalidCredentialsError } from 'ldapts'
import { isLoopback } from '../../../base/loopback.ts'
import { err, ok } from '../../../base/result.ts'
import { normalizeUserName } from '../../../base/user-name.ts'
import { reasonOf } from '../error-reason.ts'
import {
  type Account,
  type AccountStatus,
  type IdentityProvider,
  OTHER_PROVIDER,
  PROVIDER_TIMEOUT_MS,
  readSecretFile,
  type SignInResult,
  WRONG_PASSWORD,
} from './identity-provider.ts'
import {
  accountIdOf,
  attributeValues,
  isDisabled,
  isLdapAccountId,
  STATUS_ATTRIBUTES,
} from './ldap-entry.ts'
import { findGroups, PRIMARY_GROUP_ATTRIBUTES } from './ldap-groups.ts'
import type { LdapSettings } from './settings.ts'

/**
 * Reason for a missing entry. It lists three causes, because the directory's response is the same
 * for all of them.
 */
const NOT_FOUND =
  'the directory has no entry for this user, or the entry does not match user_filter, or bind_dn cannot read it'

/** Signs users in with LDAP or Active Directory. Each operation opens a new connection. */
export class LdapProvider implements IdentityProvider {
  readonly method = 'ldap'
  readonly #settings: LdapSettings

  constructor(settings: LdapSettings) {
    this.#settings = settings
  }

  /** Verifies a user's password and returns the account. `name` must be normalized. */
  async signIn(name: string, password: string): Promise<SignInResult> {
    // A bind with an empty password succeeds as an anonymous bind (RFC 4513 §5.1.2).
    if (password === '') return err(WRONG_PASSWORD)
    try {
      return await this.#withConnection(async (client) => {
        const entry = await this.#findUser(client, name)
        if (entry === undefined || isDisabled(entry, Date.now())) return err(WRONG_PASSWORD)
        // Search before binding as the user, who may not have permission to search for groups.
        const groups = await findGroups(client, this.#settings, entry, name)
        if (!(await tryBind(client, entry.dn, password))) return err(WRONG_PASSWORD)
        return ok({ name, subject: accountIdOf(entry), groups })
      })
    } catch (cause) {
      return err({ kind: 'unavailable', reason: describeError(cause) })
    }
  }

  canRecheck(): boolean {
    return true
  }

  async recheck({ name, subject }: Account): Promise<AccountStatus> {
    if (!isLdapAccountId(subject)) return OTHER_PROVIDER
    try {
      return await this.#withConnection<AccountStatus>(async (client) => {
        const entry = await this.#findUser(client, name)
        if (entry === undefined) return refused(NOT_FOUND)
        if (accountIdOf(entry) !== subject)
          return refused('the user name now belongs to a different LDAP entry than at sign-in')
        if (isDisabled(entry, Date.now())) return refused('the account is disabled or has expired')
        return { kind: 'active', groups: await findGroups(client, this.#settings, entry, name) }
      })
    } catch (cause) {
      return { kind: 'unavailable', reason: describeError(cause) }
    }
  }

  async #findUser(client: Client, name: string): Promise<Entry | undefined> {
    const { base, userAttribute, userFilter } = this.#settings
    const nameFilter = escapeFilter`(${userAttribute}=${name})`
    const { searchEntries } = await client.search(base, {
      filter: `(&${nameFilter}${userFilter})`,
      attributes: [userAttribute, ...STATUS_ATTRIBUTES, ...PRIMARY_GROUP_ATTRIBUTES],
      explicitBufferAttributes: ['objectGUID', 'objectSid'],
    })
    // Require an exact match: directories also match other spellings of a name, and each spelling
    // would become a separate user.
    const [entry, other] = searchEntries.filter((each) =>
      attributeValues(each, userAttribute).map(normalizeUserName).includes(name),
    )
    if (entry === undefined || other === undefined) return entry
    // FreeIPA lists each user again below `cn=compat`.
    throw new Error(
      `several entries have this ${userAttribute}, such as "${entry.dn}" and "${other.dn}". ` +
        'In [sign_in.ldap], narrow base or user_filter so that only one matches',
    )
  }

  /**
   * Runs `work` on a new connection. First sets up TLS, which is optional on loopback, and binds as
   * the search account if there is one.
   */
  async #withConnection<T>(work: (client: Client) => Promise<T>): Promise<T> {
    const { url, bindDn, bindPasswordFile, certificateAuthority } = this.#settings
    const { protocol, hostname } = new URL(url)
    const tlsOptions = await tlsOptionsFor(hostname, certificateAuthority)
    const client = new Client({
      url,
      timeout: PROVIDER_TIMEOUT_MS,
      connectTimeout: PROVIDER_TIMEOUT_MS,
      createConnection: onlyOnce(connect),
      createSecureConnection: onlyOnce(connectTls),
      ...(protocol === 'ldaps:' && { tlsOptions }),
    })
    try {
      const wantsTls = !isLoopback(hostname) || certificateAuthority !== undefined
      if (protocol === 'ldap:' && wantsTls) await startTls(client, tlsOptions)
      if (bindDn !== undefined && bindPasswordFile !== undefined) {
        const isBound = await tryBind(client, bindDn, await readSecretFile(bindPasswordFile))
        if (!isBound) throw new Error('the directory rejected bind_dn or its password')
      }
      return await work(client)
    } finally {
      client.unbind().catch(() => {})
    }
  }
}

function refused(reason: string): AccountStatus {
  return { kind: 'refused', reason }
}

/**
 * Wraps a connect function so that it works only once. Otherwise the LDAP client would replace a
 * lost connection with a new connection that is neither encrypted nor bound.
 */
function onlyOnce<Connect extends (...args: never[]) => unknown>(open: Connect): Connect {
  let isUsed = false
  const guarded = (...args: never[]) => {
    if (isUsed) throw new Error('the connection was lost')
    isUsed = true
    return open(...args)
  }
  return guarded as Connect
}

async function tlsOptionsFor(hostname: string, authority?: string): Promise<ConnectionOptions> {
  const host = hostname.replace(/^\[|\]$/g, '')
  return {
    // Without `host`, StartTLS would check the certificate against `localhost`.
    host,
    ...(isIP(host) === 0 && { servername: host }),
    ...(authority !== undefined && { ca: await readFile(authority) }),
  }
}

/** Runs StartTLS with a timeout. The LDAP client's own timeouts do not cover this handshake. */
async function startTls(client: Client, options: ConnectionOptions): Promise<void> {
  const started = client.startTLS(options).then(() => true)
  const timeout = sleep(PROVIDER_TIMEOUT_MS, false, { ref: false })
  const isStarted = await Promise.race([started, timeout])
  if (!isStarted) throw new Error('StartTLS timed out')
}

async function tryBind(client: Client, dn: string, password: string): Promise<boolean> {
  try {
    await client.bind(dn, password)
    return true
  } catch (cause) {
    if (cause instanceof InvalidCredentialsError) return false
    throw cause
  }
}

/** Describes an error, including its name: the message of an LDAP error is often just a code. */
function describeError(cause: unknown): string {
  const isNamed = cause instanceof Error && cause.name !== 'Error'
  return isNamed ? `${cause.name}: ${reasonOf(cause).trim()}` : reasonOf(cause)
}
