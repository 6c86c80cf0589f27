import { listGrants } from '../api-types/grants.ts'
import { listBlocks } from '../api-types/lifecycle.ts'
import { listRepositories, type Repository } from '../api-types/repositories.ts'
import { isUnlimitedRelease } from '../api-types/rule-faults.ts'
import { listTokens } from '../api-types/tokens.ts'
import { listTrustRules } from '../api-types/trust.ts'
import { listWebhooks } from '../api-types/webhooks.ts'
import { ok, type Result } from '../base/result.ts'
import { callApi, callRepository } from '../client/api.ts'
import type { Failure } from '../client/failure.ts'
import type { Server } from '../client/server.ts'
import {
  grantsByKey,
  type RepositoryEntry,
  type ServerState,
  secretReference,
} from './configuration.ts'
import { repositoryEntry, webhookEntry } from './entries.ts'

/** Reads everything that `aether config` manages through the management API. */
export async function readServerState(server: Server): Promise<Result<ServerState, Failure>> {
  const listed = await callRepository(server, listRepositories, {})
  if (!listed.ok) return listed
  const { repositories } = listed.value
  const [blocks, grants, trust, webhooks, tokens, nonEmpty] = await Promise.all([
    callRepository(server, listBlocks, {}),
    callApi(server, listGrants),
    callApi(server, listTrustRules),
    callApi(server, listWebhooks),
    callApi(server, listTokens),
    findNonEmptyRepositories(repositories, server),
  ])
  if (!blocks.ok) return blocks
  if (!grants.ok) return grants
  if (!trust.ok) return trust
  if (!webhooks.ok) return webhooks
  if (!tokens.ok) return tokens
  if (!nonEmpty.ok) return nonEmpty
  const hooks = webhooks.value.webhooks
  return ok({
    repositories: new Map(repositories.map((each) => [each.name, entryOf(each)])),
    blocks: new Map(blocks.value.blocks.map(({ target, reason }) => [target, reason])),
    grants: grantsByKey([
      ...grants.value.grants,
      ...(grants.value.artifactGrants ?? []),
      ...(grants.value.viewGrants ?? []),
    ]),
    trust: new Map(
      trust.value.rules.map((rule) => [
        rule.name,
        { ...rule, allGroups: isUnlimitedRelease(rule) || undefined },
      ]),
    ),
    webhooks: new Map(
      hooks.map((hook) => {
        const url = secretReference('WEBHOOK', hook.name)
        return [hook.name, webhookEntry({ ...hook, url })]
      }),
    ),
    declared: namesOf(repositories.filter(({ isDeclared }) => isDeclared)),
    added: namesOf(repositories.filter(({ isAdded }) => isAdded)),
    nonEmpty: nonEmpty.value,
    tokens: namesOf(tokens.value.tokens),
    webhookDigests: new Map(hooks.map(({ name, urlSha256 }) => [name, urlSha256])),
  })
}

function entryOf(repository: Repository): RepositoryEntry {
  const { name, offline, isOfflineWithAll, certificates, certificateAuthority } = repository
  return repositoryEntry({
    ...repository,
    offline: offline && !isOfflineWithAll,
    certificateAuthority: certificates ?? certificateAuthority,
    password: 'password' in repository ? secretReference('PASSWORD', name) : undefined,
  })
}

/** Matches a link to an entry in an HTML directory listing, but not the link to the parent. */
const ENTRY_LINK = /<a href="[^.]/

async function findNonEmptyRepositories(
  repositories: readonly Repository[],
  server: Server,
): Promise<Result<ReadonlySet<string>, Failure>> {
  const names = new Set<string>()
  for (const { name } of repositories.filter(({ type }) => type === 'hosted')) {
    const listing = await server.read(server.urlOf(name, ''))
    if (!listing.ok) return listing
    if (ENTRY_LINK.test(new TextDecoder().decode(listing.value))) names.add(name)
  }
  return ok(names)
}

function namesOf(items: readonly { readonly name: string }[]): ReadonlySet<string> {
  return new Set(items.map(({ name }) => name))
}
