import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { describeRole } from '../../../api-types/tokens.ts'
import {
  addTrustRule,
  exchangeJobToken,
  listTrustRules,
  removeTrustRule,
  TrustRule,
} from '../../../api-types/trust.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure, fileFailure } from '../../../client/failure.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { checkUsage } from './check-usage.ts'
import { warnUnlessJson } from './output.ts'
import { type RoleFlags, scopedRoleOf } from './role.ts'

export type TrustFlags = RoleFlags & {
  readonly issuer: string
  readonly claim?: readonly string[]
  readonly audience?: string
  readonly keys?: string
}

/** Runs `aether trust add`, which gives a role to CI jobs with a matching OIDC token. */
export async function trustAdd(name: string, flags: TrustFlags, session: Session): CommandOutcome {
  const { issuer, audience = session.server.url } = flags
  const claims = parseClaims(flags.claim ?? [])
  if (!claims.ok) return claims
  const keys = flags.keys === undefined ? ok(undefined) : await readKeys(flags.keys, session)
  if (!keys.ok) return keys
  const role = scopedRoleOf(flags, session)
  const rule = { name, issuer, audience, claims: claims.value, keys: keys.value, ...role }
  const body = checkUsage(TrustRule, rule)
  if (!body.ok) return body
  const query = { 'all-groups': flags.allGroups }
  const added = await callApi(session.server, addTrustRule, { query, body: body.value })
  if (!added.ok) return added
  const text =
    `Jobs that match ${name} have the role ${describeRole(role)}.\n` +
    `Each job must request an OIDC token for the audience ${audience}, and send that token as the password.`
  return ok({ data: added.value, text })
}

export async function trustList(session: Session): CommandOutcome {
  const listed = await callApi(session.server, listTrustRules)
  if (!listed.ok) return listed
  for (const { text } of listed.value.warnings ?? []) warnUnlessJson(session, text)
  const rows = listed.value.rules.map((rule) => {
    const claims = Object.entries(rule.claims).map(([name, value]) => `${name}=${value}`)
    return [rule.name, describeRole(rule), rule.issuer, rule.audience, claims.join(' ')]
  })
  const table = plainTable(['name', 'role', 'issuer', 'audience', 'claims'], rows)
  const emptyMessage = 'No trust rules found. To add a rule, see: aether trust add --help'
  return ok({ data: listed.value, text: rows.length === 0 ? emptyMessage : table })
}

export async function trustRemove(name: string, { server }: Session): CommandOutcome {
  const removed = await callApi(server, removeTrustRule, { params: { name } })
  return removed.ok ? ok({ data: removed.value, text: `${name} is no longer trusted.` }) : removed
}

/** Runs `aether token exchange`. Only the token goes to stdout, so that scripts can capture it. */
export async function tokenExchange({ server }: Session): CommandOutcome {
  const exchanged = await callApi(server, exchangeJobToken)
  return exchanged.ok ? ok({ data: exchanged.value, text: exchanged.value.token }) : exchanged
}

function parseClaims(texts: readonly string[]): Result<Record<string, string>, Failure> {
  const claims = new Map<string, string>()
  for (const text of texts) {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (name === undefined || value === undefined) {
      return err(badUsage(`--claim ${text} is not name=value`, 'Example: repository=acme/shop'))
    }
    if (claims.has(name)) {
      return err(
        badUsage(
          `the claim ${name} is given twice`,
          'Create a separate trust rule for each value of the OIDC claim.',
        ),
      )
    }
    claims.set(name, value)
  }
  return ok(Object.fromEntries(claims))
}

async function readKeys(file: string, { environment }: Session): Promise<Result<unknown, Failure>> {
  const invalidKeySet = badUsage(
    `${file} is not a JSON Web Key Set`,
    'The expected format is {"keys":[…]}.',
  )
  try {
    const text = decodeUserText(await readFile(resolve(environment.cwd, file)))
    const keys: unknown = JSON.parse(text)?.keys
    return Array.isArray(keys) ? ok(keys) : err(invalidKeySet)
  } catch (cause) {
    return err(cause instanceof SyntaxError ? invalidKeySet : fileFailure(file, cause))
  }
}
