/** Checks and warnings that the access control routes share. */

import type { IncomingMessage } from 'node:http'
import type { JoinedWarnings } from '../../../../api-types/grants.ts'
import { leafRepositories } from '../../../../api-types/group-members.ts'
import { listRepositories } from '../../../../api-types/repositories.ts'
import { validateRole } from '../../../../api-types/rule-faults.ts'
import type { ScopedRole } from '../../../../api-types/tokens.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import type { Platform } from '../../../../platform/platform.driver.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { type InlineService, readMethod } from '../../admin/read-method.ts'
import { type ApiRefusal, badRequest, clusterFailure, notFound } from '../../api-refusal.ts'

export type AccessRouteParts = {
  readonly access: AccessControl
  readonly repository: InlineService
  readonly platform: Platform
  /** Returns the node's public URL, or undefined if `public_url` is not set. */
  readonly publicUrlFor: (request: IncomingMessage) => string | undefined
}

export function checkRole(scoped: ScopedRole, allGroups = false): ApiRefusal | undefined {
  return badRequestIfInvalid(validateRole(scoped, allGroups))
}

export function badRequestIfInvalid(message: string | undefined): ApiRefusal | undefined {
  return message === undefined ? undefined : badRequest(message)
}

/**
 * Checks that each name is an existing hosted or proxy repository. A permission on any other name
 * would have no effect.
 */
export async function checkRepositories(
  parts: AccessRouteParts,
  names: readonly string[] = [],
): Promise<ApiRefusal | undefined> {
  for (const name of names) {
    const members = await listLeafRepositories(parts, name)
    if (!members.ok) return members.error
    if (members.value.includes(name)) continue
    const detail = `'${name}' is a group of repositories. Permissions are set on its members.`
    return badRequest(`${detail} Specify a member: ${members.value.join(', ')}.`)
  }
  return undefined
}

/**
 * Returns the hosted and proxy repositories behind a name: the members of a group, or otherwise the
 * repository itself.
 */
export async function listLeafRepositories(
  { repository }: AccessRouteParts,
  name: string,
): Promise<Result<readonly string[], ApiRefusal>> {
  const all = (await readMethod(repository, listRepositories, {}))?.repositories
  if (all === undefined) {
    const reason = 'The repositories cannot be listed right now'
    return err(clusterFailure({ kind: 'unavailable', reason }, 'Try again.'))
  }
  const names = all.map((each) => each.name)
  if (names.includes(name)) return ok(leafRepositories(all, name))
  return err(
    notFound(`There is no repository '${name}'. Available repositories: ${names.join(', ')}.`),
  )
}

/**
 * Returns a warning if loopback requests have full access without a token, regardless of grants.
 */
export function openAccessWarning({ anonymous }: AccessControl): string | undefined {
  if (anonymous !== 'all') return undefined
  return (
    'anyone who can reach this node can still read, deploy and delete without a token. ' +
    'That includes clients of a reverse proxy that adds no forwarding headers. To require tokens: aether access require-tokens'
  )
}

/**
 * Converts warnings by kind to the response fields `warning`, which joins their texts for display,
 * and `warningParts`, which lists them by kind.
 */
export function joinWarnings(byKind: Readonly<Record<string, string | undefined>>): JoinedWarnings {
  const warningParts = Object.entries(byKind).flatMap(([kind, text]) =>
    text === undefined ? [] : { kind, text },
  )
  if (warningParts.length === 0) return {}
  const warning = warningParts
    .map(({ text }) => text)
    .reduce((joined, next) => `${endSentence(joined)} Also, ${next}`)
  return { warning, warningParts }
}

function endSentence(text: string): string {
  return text.endsWith('?') ? text : `${text}.`
}
