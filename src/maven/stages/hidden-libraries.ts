/** Warns if publishing would hide the upstream versions of a library that a proxy has cached. */
import { shareCommand } from '../../api-types/claims-text.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { mapModules } from '../lifecycle/publication/module-plan.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { METADATA_FILE, parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { type EvidenceParts, hasCopies } from '../policy/claims/claim-evidence.ts'
import { isSharedWith } from '../policy/claims/claim-store.ts'
import { targetAt, withEnclosing } from '../policy/claims/claim-target.ts'
import type { Claims } from '../policy/claims/claims.ts'
import type { ClaimCheck } from '../proxy/claim-check.ts'
import type { Ownership } from '../proxy/ownership.ts'

export type HiddenLibraryParts = EvidenceParts & {
  readonly claims: Claims
  readonly ownership: Ownership
  readonly claimCheck: ClaimCheck
}

export async function hiddenLibraryWarnings(
  parts: HiddenLibraryParts,
  principal: Principal,
  artifactDirectories: readonly string[],
): Promise<Result<readonly string[], Refusal>> {
  const found = await mapModules([...new Set(artifactDirectories)], (directory) =>
    checkArtifact(parts, principal, directory),
  )
  if (!found.ok) return found
  const warnings = found.value.filter((warning) => warning !== undefined)
  return ok([...new Set(warnings)])
}

async function checkArtifact(
  { store, repositories, claims, ownership, claimCheck }: HiddenLibraryParts,
  principal: Principal,
  artifactDirectory: string,
): Promise<Result<string | undefined, Refusal>> {
  const layout = parseLayout(`${artifactDirectory}/${METADATA_FILE}`)
  if (layout.kind !== 'metadata') return ok(undefined)
  const verdict = await ownership.judge(repositories.proxies(), layout)
  if (!verdict.ok) return verdict
  if (verdict.value.queried.length === 0) return ok(undefined)
  const target = targetAt('artifact', artifactDirectory)
  const claimed = await claims.find(withEnclosing(target))
  if (!claimed.ok) return claimed
  const unshared = verdict.value.queried.filter(
    (proxy) => !claimed.value.some(({ entry }) => isSharedWith(entry, proxy)),
  )
  const ids = idsOf(artifactDirectory)
  const readable = unshared.filter(({ name }) =>
    principal.may('read', { repository: name, ...ids }),
  )
  for (const proxy of readable) {
    if (await claimCheck.isAnswering(proxy)) continue
    const { name } = proxy
    const isCached = await hasCopies(store, { repository: name, artifactDirectory })
    if (!isCached.ok) return isCached
    if (!isCached.value) continue
    return ok(
      `Builds currently download ${target.name} through the proxy '${name}'. Once the stage is published, builds can no longer download the upstream versions of this library. To keep those versions available, publish and then have an administrator run: ${shareCommand(target.name, name)}`,
    )
  }
  return ok(undefined)
}
