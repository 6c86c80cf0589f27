import * as api from '../../api-types/repositories.ts'
import { ok } from '../../base/result.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import { type AdminMethod, defineAdminMethod, mayMonitor } from '../../slice/index.ts'
import type { OnStored } from '../repositories/repository-registry.ts'
import { type Amount, addAmounts, describeAmount, NOTHING } from '../store/entry-move.ts'
import { isInTrouble, withExclusiveAdvice } from './exclusive-advice.ts'
import { type AdminParts, NEEDS_TOKEN, withNextStep } from './parts.ts'
import { errorsFor, summariseUpstreams } from './upstream-summary.ts'

/**
 * Defines the admin methods that list and change repositories. A repository that is declared in a
 * node's configuration is listed, but cannot be changed.
 */
export function repositoryMethods(parts: () => AdminParts): AdminMethod[] {
  return [
    defineAdminMethod(api.listRepositories, async () => {
      const listed = await parts().backend.repositories()
      return listed.ok ? ok({ repositories: listed.value }) : withNextStep(listed)
    }),

    defineAdminMethod(api.addRepository, async ({ name, inherit, ...settings }, { audit }) => {
      const request = { name, settings: { ...settings, ...(inherit && { inherit }) } }
      const onStored: OnStored = (detail) => audit(`repository ${name}`, { detail })
      return withNextStep(await parts().backend.addRepository(request, onStored))
    }),

    defineAdminMethod(api.changeRepository, async (change, call) => {
      const confirmed =
        change.plan === undefined ? undefined : await parts().confirmRules(change, call)
      if (confirmed?.ok === false) return confirmed
      const onStored: OnStored = (detail) => call.audit(`repository ${change.name}`, { detail })
      return withNextStep(await parts().backend.changeRepository(change, onStored))
    }),

    defineAdminMethod(api.previewRepository, async (input) => {
      const previewed = await parts().backend.previewRepository(input)
      if (!previewed.ok) return withNextStep(previewed)
      const warnings = previewed.value.map(({ text }) => text)
      const permissions = previewed.value.flatMap(({ text, revokeCommand }) =>
        revokeCommand === undefined ? [] : { warning: text, revokeCommand },
      )
      const inherited = previewed.value.flatMap(({ text, isInherited }) =>
        isInherited ? text : [],
      )
      return ok({
        warnings,
        ...(permissions.length > 0 && { permissions }),
        ...(inherited.length > 0 && { inherited }),
      })
    }),

    defineAdminMethod(api.removeRepository, async (input) => {
      const removed = await parts().backend.removeRepository(input)
      if (!removed.ok) return withNextStep(removed)
      const warnings = removed.value
      return ok({ ...input, ...(warnings.length > 0 && { warnings }) })
    }),

    defineAdminMethod(api.evictCopies, async (input, { audit, progress, signal }) => {
      let total = NOTHING
      const onEvicted = (amount: Amount) => {
        total = addAmounts(total, amount)
        progress({ message: 'evicting files', done: total.files })
      }
      const isCancelled = () => signal.aborted
      const evicted = await parts().backend.evictCopies({ ...input, isCancelled, onEvicted })
      if (total.files > 0) {
        await audit(`repository ${input.name}`, { detail: describeAmount(total) })
      }
      return evicted.ok ? ok(total) : withNextStep(evicted)
    }),

    defineAdminMethod(api.testUpstream, async (input) =>
      withNextStep(await parts().backend.testUpstream(input)),
    ),

    defineAdminMethod(api.resetUpstream, async (input) => {
      const reset = await parts().backend.resetUpstream(input)
      return reset.ok ? ok(input) : withNextStep(reset)
    }),

    defineAdminMethod(api.setOffline, async (input, { audit }) => {
      const switched = await parts().backend.switchRemotes(input)
      if (!switched.ok) return withNextStep(switched)
      await audit('repository *', { action: input.offline ? 'disconnect' : 'connect' })
      return ok(input)
    }),
  ]
}

/** Defines the admin methods that search for artifacts and report on upstreams. */
export function artifactMethods(parts: () => AdminParts): AdminMethod[] {
  return [
    defineAdminMethod(api.searchArtifacts, async ({ text }, { principal }) =>
      withNextStep(await parts().backend.search({ text, caller: principal })),
    ),

    defineAdminMethod(api.explainArtifact, async ({ withErrors, ...input }, { principal }) => {
      const [groupId, artifactId] = input.artifact.split(':')
      const hasLimitedAccess = !principal.may('read', { groupId, artifactId })
      const request = hasLimitedAccess ? { ...input, caller: principal } : input
      const explained = await parts().backend.explain(request)
      if (!explained.ok) return withNextStep(explained)
      const { found } = explained.value
      const shown = found?.url && {
        found: { ...found, url: showUpstreamUrl(found.url, principal) },
      }
      const isSearched = withErrors && found === undefined
      const stage = isSearched
        ? await parts().backend.findStageWith(explained.value.artifact, principal)
        : undefined
      if (stage?.ok === false) return withNextStep(stage)
      const source = { ...explained.value, ...shown, stage: stage?.value }
      if (!withErrors || source.asked.length === 0) return ok(source)
      const reports = await parts().context.cluster.upstreamReports()
      const errors = errorsFor(reports, source, principal.may('administer'))
      return ok(errors?.length ? { ...source, errors } : source)
    }),

    defineAdminMethod(api.refreshArtifact, async (input) => {
      const refreshed = await parts().backend.refresh(input)
      return refreshed.ok ? ok(input) : withNextStep(refreshed)
    }),

    defineAdminMethod(api.listUpstreams, async (_, { principal }) => {
      if (!mayMonitor(principal)) return NEEDS_TOKEN
      const { cluster, clock } = parts().context
      const reports = await cluster.upstreamReports()
      const isAdministrator = principal.may('administer')
      const summary = summariseUpstreams(reports, clock.nowMs(), isAdministrator)
      // The advice may name groupIds that other readers are not allowed to see.
      if (!isAdministrator || !summary.remotes.some(isInTrouble)) return ok(summary)
      const listed = await parts().backend.repositories()
      if (!listed.ok) return ok(summary)
      const remotes = summary.remotes.map((each) => withExclusiveAdvice(each, listed.value))
      return ok({ ...summary, remotes })
    }),

    defineAdminMethod(api.getUpstreamChecksum, async (file) => {
      const found = await parts().backend.mirrorChecksum(file)
      return found.ok ? ok({ sha1: found.value ?? null }) : withNextStep(found)
    }),
  ]
}
