import * as api from '../../api-types/mirror.ts'
import { err, ok } from '../../base/result.ts'
import { readPublicKey } from '../../bundle-format/index.ts'
import { type AdminMethod, defineAdminMethod, mayMonitor } from '../../slice/index.ts'
import { recordingName } from '../bundles/index.ts'
import { type AdminParts, NEEDS_TOKEN, withNextStep } from './parts.ts'

/**
 * Defines the admin methods that manage air-gapped sites and record the files their builds need.
 */
export function siteMethods(parts: () => AdminParts): AdminMethod[] {
  return [
    defineAdminMethod(api.listSites, async () => {
      const sites = await parts().backend.mirrorSites()
      return sites.ok ? ok({ sites: sites.value }) : withNextStep(sites)
    }),

    defineAdminMethod(api.startRecording, async ({ site }) => {
      const { backend, context } = parts()
      const opened = await backend.mirrorOpen({ site })
      if (!opened.ok) return withNextStep(opened)
      const name = recordingName(site, context.clock.nowMs(), context.newRequestId())
      const token = await context.recordings.createToken(name, site)
      return token.ok ? ok({ name, site, token: token.value }) : token
    }),

    defineAdminMethod(api.endRecording, async ({ name }) => {
      const site = await parts().context.recordings.revokeToken(name)
      if (!site.ok) return site
      const counted = await parts().backend.mirrorEnd({ site: site.value, recording: name })
      return ok({ name, site: site.value, files: counted.ok ? counted.value : undefined })
    }),

    defineAdminMethod(api.resetSite, async (input) => {
      const reset = await parts().backend.mirrorAgain(input)
      return reset.ok ? ok({}) : withNextStep(reset)
    }),

    defineAdminMethod(api.describeSite, async (input, task) =>
      withNextStep(await parts().backend.mirrorDescribe({ ...input, task })),
    ),

    defineAdminMethod(api.listUnsent, async (input) =>
      withNextStep(await parts().backend.mirrorUnsent(input)),
    ),

    defineAdminMethod(api.resendFiles, async (input) =>
      withNextStep(await parts().backend.mirrorResend(input)),
    ),

    defineAdminMethod(api.setSiteSources, async (input) => {
      const stored = await parts().backend.mirrorSetSources(input)
      return stored.ok ? ok({}) : withNextStep(stored)
    }),

    defineAdminMethod(api.listSiteSources, async (input) =>
      withNextStep(await parts().backend.mirrorSources(input)),
    ),

    defineAdminMethod(api.listWanted, async (input, { principal }) =>
      mayMonitor(principal) ? withNextStep(await parts().backend.mirrorWanted(input)) : NEEDS_TOKEN,
    ),

    defineAdminMethod(api.listMissing, async (_, { principal }) => {
      if (!mayMonitor(principal)) return NEEDS_TOKEN
      const sites = await parts().backend.mirrorMissing()
      return sites.ok ? ok({ sites: sites.value }) : withNextStep(sites)
    }),
  ]
}

/** Defines the admin methods for the bundle signing key and the trusted keys. */
export function keyMethods(parts: () => AdminParts): AdminMethod[] {
  const listTrusted = async () => {
    const keys = await parts().keys.trusted()
    return keys.ok ? ok({ keys: keys.value }) : keys
  }
  return [
    defineAdminMethod(api.getSigningKey, async () => {
      const key = await parts().keys.signingKey()
      return key.ok ? ok({ publicKey: key.value.publicKey }) : key
    }),

    defineAdminMethod(api.listTrustedKeys, listTrusted),

    defineAdminMethod(api.trustKey, async ({ key: text, isTrusted }, { audit }) => {
      const { keys } = parts()
      const key = readPublicKey(text)
      if (key === undefined) return err({ kind: 'invalid', detail: api.KEY_USAGE })
      const changed = await (isTrusted ? keys.trust(key) : keys.distrust(key))
      if (!changed.ok) return changed
      await audit(`mirror key ${key}`, { action: isTrusted ? 'trust' : 'distrust' })
      return listTrusted()
    }),
  ]
}
